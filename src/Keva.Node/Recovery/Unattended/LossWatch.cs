using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gossip;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Exchanges inventories with the other nodes while this node has no leader, and finds this node's step in a recovery. A node acts only if
/// it has voted for itself throughout a round in which all others have voted for it. So two nodes never both act.
/// </summary>
internal sealed class LossWatch(RecoverySetup setup, InventoryTaker taker, InventoryExchange exchange)
{
    private static readonly TimeSpan ActorTimeout = TimeSpan.FromSeconds(5);

    private readonly ClusterViewHolder views = setup.Views;
    private readonly TimeProvider clock = setup.Clock;

    // The nodes without a leader, as of the last round. Empty before the first round.
    private NodeInventory[] nodes = [];
    private string? vote;

    private IActorRef Gossip => setup.Actors.Get<SerfActor>();

    private NodeDirectory Self => NodeDirectory.Own(views.Current.SelfName);

    private string[] OtherClusters => [.. setup.ForeignSeeds.ClustersAt(clock.GetElapsedTime(0)).Select(id => id.ToString())];

    /// <summary>A node that shares no inventory keeps all other nodes from acting.</summary>
    public void Withdraw()
    {
        if (nodes.Length > 0)
        {
            nodes = [];
            vote = null;
            exchange.Withdraw();
        }
    }

    /// <summary>Looks whether another cluster has replaced this node's cluster. Returns the step that follows from that.</summary>
    public async Task<RepairStep.InDirectory?> FollowSuccessorAsync(DesiredState desired)
    {
        Gossip.Tell(ProbeSeeds.Instance);
        var view = views.Current;
        var others = OtherClusters;
        if (view.ClusterId is not { } own)
        {
            return null;
        }

        // The order may be gone, if this node was stopped for long. A command does not count here, because it has asked no other node:
        // this node's cluster may still have its majority, and newer writes.
        if (Array.FindAll(others, id => SuccessorId.FollowsByOrder(id, own)) is [var successor])
        {
            var continuesLogs = SuccessorId.KindOf(successor, own) != SuccessorKind.Restored;
            var mayJoin = views.IsBlank || (continuesLogs && view.Quarantine is null);
            return mayJoin ? new RepairStep.Adopt(Self, successor) : new RepairStep.SetAside(Self, own);
        }

        if (others is not [var only])
        {
            return null;
        }

        // The nodes of this cluster's predecessor will follow this node.
        var awaitsPredecessor = SuccessorId.FollowsByOrder(own, only);
        if (desired.Abandons(own) && (!awaitsPredecessor || only == desired.Lost))
        {
            if (views.IsBlank)
            {
                return new RepairStep.Adopt(Self, only);
            }

            return MayElectLeader() ? null : new RepairStep.SetAside(Self, own);
        }

        // A replacement has met the survivor before a repair, and now nobody is left who could admit it.
        var isFormer = SuccessorId.Follows(own, only) || only == desired.Lost;
        if (!views.IsBlank || isFormer)
        {
            return null;
        }

        var lacksMembers = await LacksMembersAsync();
        return lacksMembers ? new RepairStep.Adopt(Self, only) : null;
    }

    /// <summary>The verdict has a step only if this node is to found the successor now.</summary>
    /// <param name="expected">The nodes that must answer.</param>
    public async Task<LossVerdict> ConferAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        var recovers = desired is { Lost: not null, StartsEmpty: false };
        var findings = await setup.SurveyBackups(recovers ? [desired.Lost!] : []);
        var own = recovers ? await taker.TakeAsync(desired, findings) : taker.Summarize(desired, findings);
        if (own.HasLeader)
        {
            return new LossVerdict("this node has just found a leader") { IsOrdinary = true };
        }

        var round = await exchange.ShareAsync(own with { Vote = vote }, isObsolete: () => !views.Current.Leader.IsNone);
        nodes = [.. exchange.Recent.Where(node => !node.HasLeader)];
        var verdict = new LossJudge(desired, expected, nodes).Judge();
        vote = views.Current.Leader.IsNone ? verdict.Step?.Node.Name : null;

        // An inventory of an earlier round may have a vote that its node has changed since.
        var isChosen = vote == own.Name && nodes.All(node => node.Vote == vote && round.Any(fresh => fresh.Name == node.Name));
        return Explain(verdict, desired, expected, findings.Problem) with { Step = isChosen ? verdict.Step : null };
    }

    private LossVerdict Explain(LossVerdict verdict, DesiredState desired, IReadOnlyList<string> expected, string? problem)
    {
        if (views.Current.ClusterId != desired.Lost && DescribeReplacement(expected) is { } replacement)
        {
            return new LossVerdict(replacement);
        }

        if (verdict.Reason is null || problem is null)
        {
            return verdict;
        }

        return verdict with { Reason = $"{verdict.Reason}. This node cannot use some of its backups: {problem}", IsOrdinary = false };
    }

    // The first node is never scaled away. If it is in another cluster, together with all missing nodes, this node has old data.
    private string? DescribeReplacement(IReadOnlyList<string> expected)
    {
        var silent = expected.Except(nodes.Select(node => node.Name), StringComparer.Ordinal).ToArray();
        var foreignSeeds = setup.ForeignSeeds.SeedsAt(clock.GetElapsedTime(0));
        var isOutside = silent.Contains(expected[0], StringComparer.Ordinal) && foreignSeeds.Count >= silent.Length;
        if (!isOutside || OtherClusters is not [var other] || views.Current.ClusterId is not { } own)
        {
            return null;
        }

        // Nodes follow the direct successor of an order by themselves.
        if (SuccessorId.FollowsByOrder(other, own) || SuccessorId.Follows(own, other))
        {
            return null;
        }

        return $"this node belongs to the cluster {own}, but {expected[0]} belongs to the cluster {other}. If that cluster has your keys, "
            + $"{RecoveryAdvice.Set("abandon", own)}. This node then keeps its data in another directory, and joins";
    }

    // Until this node has asked the others, it assumes the best.
    private bool MayElectLeader() =>
        Array.Find(nodes, node => node.Name == Self.Name) is not { } own || SurvivingLog.Of(own, nodes) is { HasMajority: true };

    // A repaired node still answers the pings of its former cluster, so gossip may keep calling it alive.
    private async Task<bool> LacksMembersAsync()
    {
        var pool = await Gossip.AskWithinAsync<GossipView>(GetGossipView.Instance, ActorTimeout, clock);
        if (pool is null)
        {
            return false;
        }

        var foreignSeeds = setup.ForeignSeeds.SeedsAt(clock.GetElapsedTime(0));
        var peers = pool.Members
            .ExceptBy(foreignSeeds, member => member.Address.ToString(), StringComparer.Ordinal)
            .Select(MemberTags.Read);
        return !peers.Any(peer => peer is { Status: Serf.MemberStatus.Alive, IsJoining: false, Cluster.IsNone: false });
    }
}
