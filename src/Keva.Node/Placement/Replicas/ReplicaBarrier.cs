using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Waits until an operator's change has reached all healthy nodes. A majority commits the change, but a script's next step may be to ask
/// any node, or to stop one. The wait never fails: the health of a space names the replicas that do not serve.
/// </summary>
internal sealed class ReplicaBarrier(ClusterViewHolder views, SpaceDirectory directory, IReadOnlyActorRegistry actors, TimeProvider clock)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Waits until all replicas of these groups serve, and all members have the current table of spaces.</summary>
    public async Task WaitAsync(params IEnumerable<string> groups)
    {
        var startedAt = clock.GetTimestamp();
        await Task.WhenAll(groups.SelectMany(name =>
            VotersOf(directory.Table.Named(name)).Select(voter => WaitForAsync(voter, () => HasCaughtUpAsync(name, voter)))));

        // This step comes last, because it also makes the members refresh the health of the spaces.
        await Task.WhenAll(views.Current.Members.Select(member => WaitForAsync(member.Id, () => HasTableAsync(member.Id))));

        Task<bool> WaitForAsync(NodeId node, Func<Task<bool>> check) => Polling.UntilAsync(
            async () => !MayServe(node) || await check(), isDone => isDone, MaxWait - clock.GetElapsedTime(startedAt), clock);
    }

    private bool MayServe(NodeId node) =>
        views.Current.FindMember(node) is { Status: MemberStatus.Up, Standing: MemberStanding.Serves or MemberStanding.Unknown };

    /// <summary>The voters that keep their replicas; none if the group cannot serve.</summary>
    private NodeId[] VotersOf(Space? space)
    {
        if (space is not { IsEnding: false } || directory.Table.RefillOf(space) is not null)
        {
            return [];
        }

        var voters = SpaceMembers.Known(space).Voters;
        return voters.Count(MayServe) > voters.Length / 2 ? [.. voters.Where(MayServe).Where(SpaceMembers.Wanted(space).IsVoter)] : [];
    }

    private async Task<bool> HasTableAsync(NodeId node)
    {
        if (!actors.TryGet<ForwarderActor>(out var forwarder))
        {
            return true;
        }

        // A starting node answers "joining", to clients as well.
        return await AskAsync(forwarder, node, AwaitTable.Instance) is ReadOutcome { Error: null or { Error: KevaError.Joining } };
    }

    private async Task<bool> HasCaughtUpAsync(string name, NodeId voter)
    {
        var space = directory.Table.Named(name);
        var voters = VotersOf(space);
        if (!voters.Contains(voter))
        {
            return true;
        }

        // Any replica may be asked for the group's health, so each must know that the others serve.
        return directory.Find(space!) is { Others: var group }
            && await AskAsync(group, voter, AskSpaceStatus.Instance) is SpaceStatus { Error: null, Leader: not null, Health: var health }
            && voters.All(id => health.Members.Any(member => member.Id == id && member.Standing == MemberStanding.Serves))
            && await AskAsync(group, voter, AwaitTable.Probe) is ReadOutcome { Error: null };
    }

    private Task<object?> AskAsync(IActorRef group, NodeId node, object request) =>
        group.AskWithinAsync<object>(new AskMember(node, request), AnswerTimeout, clock);
}
