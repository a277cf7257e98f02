using Akka.Hosting;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft.Messages;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Repairs;

/// <summary>Asks nodes what their replicas have.</summary>
internal sealed class ReplicaSurvey(ClusterViewHolder views, SpaceDirectory directory, IReadOnlyActorRegistry actors, TimeProvider clock)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan LoadTimeout = TimeSpan.FromSeconds(10);

    private static readonly SpaceStatus NoAnswer = SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "The node does not answer."));

    /// <summary>Asks all members about the space.</summary>
    public async Task<LostSpace> SurveyAsync(Space space)
    {
        var view = views.Current;
        return new LostSpace(space, view, await AskAllAsync(space, view), await FindLatestLayoutAsync());
    }

    /// <summary>The table's layout. If that is in doubt, the highest layout of any replica.</summary>
    public async Task<Layout> FindLatestLayoutAsync()
    {
        var table = directory.Table;
        var latest = table.Layout;
        foreach (var space in latest.IsInDoubt ? table.All : [])
        {
            var reports = await AskAllAsync(space, views.Current);
            latest = reports.Select(report => report.Status.Content?.Layout).OfType<Layout>().Prepend(latest).MaxBy(one => one.Number)!;
        }

        return latest;
    }

    /// <summary>Waits while this node loads group 0, because it looks like a node without data then. Returns false on a timeout.</summary>
    public Task<bool> AwaitOwnDataAsync() =>
        Polling.UntilAsync(() => views.Current.ClusterId is null || views.Statistics is not null, LoadTimeout, clock);

    /// <summary>Describes this node's replica, even while group 0 has no leader.</summary>
    public Task<SpaceStatus> AskSelfAsync(Space space) =>
        AskUntilLoadedAsync(new FindReplica(space.Group, views.Current.Self) { AcceptsOldTable = true });

    private Task<ReplicaReport[]> AskAllAsync(Space space, ClusterView view) =>
        Task.WhenAll(view.Members.Where(node => view.IsMember(node.Id)).Select(async node =>
        {
            var canAnswer = node is { Capabilities: not null, Standing: not MemberStanding.Silent };
            return new ReplicaReport(node, canAnswer ? await AskUntilLoadedAsync(new FindReplica(space.Group, node.Id)) : NoAnswer);
        }));

    private async Task<SpaceStatus> AskUntilLoadedAsync(FindReplica request) => await Polling.UntilAsync(
        () => actors.Get<SpacesActor>().AskWithinAsync<SpaceStatus>(request, AnswerTimeout, clock),
        status => status?.Error is null || directory.Table.All.All(space => space.Group != request.Group),
        LoadTimeout,
        clock) ?? NoAnswer;
}
