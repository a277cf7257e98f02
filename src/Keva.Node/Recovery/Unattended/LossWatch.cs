using Akka.Actor;
using Akka.Hosting;
using Keva.Api;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Raft;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Exchanges reports with the other nodes while this node has no leader, and finds this node's part in a recovery. A node acts only if it
/// has voted for itself throughout a query in which all others have voted for it. So two nodes never both act.
/// </summary>
internal sealed class LossWatch(
    ClusterViewHolder views, IReadOnlyActorRegistry actors, ForeignSeeds foreign, InventoryTaker stock, TimeProvider clock)
{
    private const string Topic = "keva-loss-report";

    private static readonly TimeSpan ActorTimeout = TimeSpan.FromSeconds(5);

    private readonly GossipBoard board = new(actors, clock);
    private SortedDictionary<string, LossReport> reports = new(StringComparer.Ordinal);
    private string? vote;

    private IActorRef Gossip => actors.Get<SerfActor>();

    private string[] OtherClusters => [.. foreign.ClustersAt(clock.GetElapsedTime(0)).Select(id => id.ToString())];

    /// <summary>A node that does not report keeps all other nodes from acting.</summary>
    public void Withdraw()
    {
        if (reports.Count > 0)
        {
            reports.Clear();
            vote = null;
            board.Post(Topic, note: null);
            stock.Exchange.Withdraw();
        }
    }

    /// <summary>Looks whether another cluster has replaced this node's cluster. Returns the step that follows from that.</summary>
    public async Task<RecoveryStep?> FollowSuccessorAsync(DesiredState desired)
    {
        Gossip.Tell(ProbeSeeds.Instance);
        var view = views.Current;
        var others = OtherClusters;
        if (view.ClusterId is not { } own)
        {
            return null;
        }

        // Only an operator's order makes such an id. The order may be gone, if this node was stopped for long.
        if (Array.FindAll(others, id => SuccessorId.Follows(id, own)) is [var successor])
        {
            var mayJoin = views.IsBlank || (SuccessorId.IsRepaired(successor, own) && view.Quarantine is null);
            return mayJoin ? new RecoveryStep(RecoveryAction.Join, successor) : new RecoveryStep(RecoveryAction.SetAside, own);
        }

        if (others is not [var only])
        {
            return null;
        }

        // The nodes of this cluster's predecessor will follow this node.
        var isPredecessor = SuccessorId.Follows(own, only);
        if (desired.Abandons(own) && (!isPredecessor || only == desired.Lost))
        {
            if (views.IsBlank)
            {
                return new RecoveryStep(RecoveryAction.Join, only);
            }

            return DescribeLog(view) is { HasMajority: true } ? null : new RecoveryStep(RecoveryAction.SetAside, own);
        }

        // A replacement has met the survivor before a repair, and now nobody is left who could admit it.
        var isFormer = isPredecessor || only == desired.Lost;
        if (!views.IsBlank || isFormer)
        {
            return null;
        }

        var lacksMembers = await LacksMembersAsync();
        return lacksMembers ? new RecoveryStep(RecoveryAction.Join, only) : null;
    }

    /// <summary>The verdict has a step only if this node is to found the successor now.</summary>
    /// <param name="expected">The nodes that must answer.</param>
    public async Task<LossVerdict> ConferAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        var recovers = desired is { Lost: not null, StartsEmpty: false };
        var findings = await stock.SurveyBackups(recovers ? [desired.Lost!] : []);
        var problem = findings.Problem;
        var view = views.Current;
        var own = new LossReport(view.Self.ToString(), desired, findings.Saved)
        {
            Log = DescribeLog(view),
            Joins = views.IsBlank ? view.ClusterId : null,
            Offer = findings.Newest is null ? null : OfferOf(findings.Newest),
            HasProblem = problem is not null,
            Vote = vote,
        };
        Action? collectInventories = null;
        if (recovers)
        {
            var inventory = await stock.TakeAsync(desired, findings);
            collectInventories = await stock.Exchange.BeginAsync(inventory);
        }

        reports = await QueryAsync(own);
        collectInventories?.Invoke();
        reports[view.SelfName] = own;

        // This node's log may have found its majority in this very query.
        reports[view.SelfName] = own with { Log = DescribeLog(view) };
        var verdict = new LossJudge(desired, expected, reports) { Inventories = stock.Exchange.Current }.Judge();
        vote = views.Current.Leader.IsNone ? verdict.Node : null;
        var isChosen = vote == view.SelfName && reports.Values.All(report => report.Vote == vote);
        return Explain(verdict, desired, expected, problem) with { Step = isChosen ? verdict.Step : null };
    }

    private static SavedOffer OfferOf(BuiltState state) =>
        new(state.Description.Revision, state.Description.Main ?? new LogEntryModel(0, 0), state.Fits);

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
        var silent = expected.Count(name => !reports.ContainsKey(name));
        var isOutside = !reports.ContainsKey(expected[0]) && foreign.SeedsAt(clock.GetElapsedTime(0)).Count >= silent;
        if (!isOutside || OtherClusters is not [var other] || views.Current.ClusterId is not { } own)
        {
            return null;
        }

        // Nodes follow a direct successor by themselves.
        if (SuccessorId.Follows(other, own) || SuccessorId.Follows(own, other))
        {
            return null;
        }

        return $"this node belongs to the cluster {own}, but {expected[0]} belongs to the cluster {other}. If that cluster has your keys, "
            + $"{RecoveryAdvice.Set("abandon", own)}. This node then keeps its data in another directory, and joins";
    }

    private SurvivingLog? DescribeLog(ClusterView view)
    {
        if (view is not { ClusterId: { } cluster, Quarantine: null, Health.Voters: > 0 } || views.Statistics is not { } log)
        {
            return null;
        }

        var missing = view.Health.Members.Where(member => member.Id != view.Self && !HasReportedLog(member.Name, member.Id));

        // Until this node has asked the others, it assumes the best.
        var hasMajority = reports.Count == 0 || view.Health.CanHaveMajorityWithout([.. missing.Select(member => member.Id)]);
        var silent = missing.Where(member => member.IsVoter && !reports.ContainsKey(member.Name)).Select(member => member.Name)
            .Order(StringComparer.Ordinal)
            .LastOrDefault();
        return new SurvivingLog(cluster, new LogEntryModel(log.LastTerm, log.LastIndex), hasMajority, silent);
    }

    private bool HasReportedLog(string name, NodeId id) =>
        reports.TryGetValue(name, out var report) && report.Log is not null && report.Node == id.ToString();

    private async Task<SortedDictionary<string, LossReport>> QueryAsync(LossReport own)
    {
        var bytes = own.Encode();
        board.Post(Topic, bytes.Length <= LossReport.MaxBytes ? bytes : null);
        var collect = await board.AskAsync(Topic);
        await Polling.UntilAsync(() => !views.Current.Leader.IsNone, GossipBoard.QueryTime, clock);
        var answers = new SortedDictionary<string, LossReport>(StringComparer.Ordinal);
        foreach (var answer in collect())
        {
            if (LossReport.Decode(answer.Payload.Span) is { } report)
            {
                answers[answer.From] = report;
            }
        }

        return answers;
    }

    // A repaired node still answers the pings of its former cluster, so gossip may keep calling it alive.
    private async Task<bool> LacksMembersAsync()
    {
        var pool = await Gossip.AskWithinAsync<GossipView>(GetGossipView.Instance, ActorTimeout, clock);
        if (pool is null)
        {
            return false;
        }

        var foreignSeeds = foreign.SeedsAt(clock.GetElapsedTime(0));
        var peers = pool.Members
            .ExceptBy(foreignSeeds, member => member.Address.ToString(), StringComparer.Ordinal)
            .Select(MemberTags.Read);
        return !peers.Any(peer => peer is { Status: Serf.MemberStatus.Alive, IsJoining: false, Cluster.IsNone: false });
    }
}
