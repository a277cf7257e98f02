using Akka.Hosting;
using Keva.Node.Base.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Remoting;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Placement.Repairs;

/// <summary>Asks nodes what their replicas have.</summary>
internal sealed class ReplicaSurvey(ClusterViewHolder views, SpaceDirectory directory, IReadOnlyActorRegistry actors, TimeProvider clock)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BetweenAttempts = TimeSpan.FromMilliseconds(50);

    private static readonly SpaceStatus NoAnswer = SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "The node does not answer."));

    /// <summary>Asks all members about the space.</summary>
    public async Task<LostSpace> SurveyAsync(Space space)
    {
        var view = views.Current;
        return new LostSpace(space, view, await AskAllAsync(space, view), await FindLatestLayoutAsync());
    }

    /// <summary>The table's layout. If that is in doubt, the highest layout of any replica.</summary>
    public async Task<Layout?> FindLatestLayoutAsync()
    {
        var table = directory.Table;
        var latest = table.Layout;
        foreach (var space in latest is { IsInDoubt: true } ? table.All : [])
        {
            var reports = await AskAllAsync(space, views.Current);
            latest = reports.Select(report => report.Status.Content?.Layout).Prepend(latest).MaxBy(layout => layout?.Number);
        }

        return latest;
    }

    /// <summary>Waits while this node loads group 0, because it looks like a node without data then. Returns false on a timeout.</summary>
    public async Task<bool> AwaitOwnDataAsync()
    {
        var began = clock.GetTimestamp();
        while (views.Current.ClusterId is not null && views.Statistics is null)
        {
            if (clock.GetElapsedTime(began) > LoadTimeout)
            {
                return false;
            }

            await Task.Delay(BetweenAttempts, clock);
        }

        return true;
    }

    /// <summary>Describes this node's replica, even while group 0 has no leader.</summary>
    public Task<SpaceStatus> AskSelfAsync(Space space) =>
        AskUntilLoadedAsync(new FindReplica(space.Group, views.Current.Self) { AcceptsOldTable = true });

    private Task<ReplicaReport[]> AskAllAsync(Space space, ClusterView view) =>
        Task.WhenAll(view.Members.Where(node => view.IsMember(node.Id)).Select(async node =>
        {
            var canAnswer = node.Abilities?.HasFlag(NodeAbilities.SpaceRebuild) == true && node.Standing != MemberStanding.Silent;
            return new ReplicaReport(node, canAnswer ? await AskUntilLoadedAsync(new FindReplica(space.Group, node.Id)) : NoAnswer);
        }));

    private async Task<SpaceStatus> AskUntilLoadedAsync(FindReplica request)
    {
        var began = clock.GetTimestamp();
        while (true)
        {
            var status = await actors.Get<SpacesActor>().AskWithinAsync<SpaceStatus>(request, AnswerTimeout, clock);
            var isGone = directory.Table.All.All(space => space.Group != request.Group);
            if (status?.Error is null || isGone || clock.GetElapsedTime(began) > LoadTimeout)
            {
                return status ?? NoAnswer;
            }

            await Task.Delay(BetweenAttempts, clock);
        }
    }
}
