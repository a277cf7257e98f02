using System.Threading.Channels;
using Akka.Actor;
using Akka.Hosting;
using Keva.Api;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Platform.Gossip;
using Keva.Serf;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Exchanges reports with the other nodes while this node has no leader, and finds this node's part in a recovery. A node acts only if it
/// has voted for itself throughout a query in which all others have voted for it. So two nodes never both act.
/// </summary>
/// <param name="surveyBackups">Takes the id of the cluster to recover.</param>
internal sealed class LossWatch(
    ClusterViewHolder views,
    IReadOnlyActorRegistry actors,
    ForeignSeeds foreign,
    Func<string?, Task<BackupFindings>> surveyBackups,
    TimeProvider clock)
{
    private const string QueryName = "keva-loss-report";

    private static readonly TimeSpan QueryTime = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan ActorTimeout = TimeSpan.FromSeconds(5);

    private SortedDictionary<string, LossReport> reports = new(StringComparer.Ordinal);
    private string? vote;

    /// <summary>What the operator must know; null if nothing is known to be lost.</summary>
    public string? Reason { get; private set; }

    private IActorRef Gossip => actors.Get<SerfActor>();

    /// <summary>A node that does not report keeps all other nodes from acting.</summary>
    public void Withdraw()
    {
        if (reports.Count > 0)
        {
            reports.Clear();
            (vote, Reason) = (null, null);
            Gossip.Tell(new SetQueryAnswer(QueryName, Answer: null));
        }
    }

    /// <summary>Looks whether another cluster has replaced this node's cluster. Returns the step that follows from that.</summary>
    public async Task<RecoveryStep?> FollowSuccessorAsync(string? lost)
    {
        Gossip.Tell(ProbeSeeds.Instance);
        var view = views.Current;
        var others = foreign.ClustersAt(clock.GetElapsedTime(0)).Select(id => id.ToString()).ToArray();
        if (lost is not null && view.ClusterId == lost && Array.FindAll(others, id => SuccessorId.Follows(id, lost)) is [var successor])
        {
            return views.IsBlank || (SuccessorId.IsRepaired(successor, lost) && view.Quarantine is null)
                ? new RecoveryStep(RecoveryAction.Join, successor)
                : new RecoveryStep(RecoveryAction.SetAside, lost);
        }

        // A replacement has met the survivor before a repair, and now nobody is left who could admit it.
        return others is [var only] && only != lost && views.IsBlank && await LacksMembersAsync()
            ? new RecoveryStep(RecoveryAction.Join, only)
            : null;
    }

    /// <summary>Returns a step if this node is to found the successor.</summary>
    /// <param name="expected">The nodes that must answer.</param>
    public async Task<RecoveryStep?> ConferAsync(DesiredState desired, IReadOnlyList<string> expected)
    {
        var findings = await surveyBackups(desired.StartsEmpty ? null : desired.Lost);
        var view = views.Current;
        var own = new LossReport(view.Self.ToString(), desired, findings.Saved)
        {
            Log = DescribeLog(view),
            Offer = findings.Offer,
            HasProblem = findings.Problem is not null,
            Vote = vote,
        };
        reports = await QueryAsync(own);
        reports[view.SelfName] = own;

        // This node's log may have found its majority in this very query.
        reports[view.SelfName] = own with { Log = DescribeLog(view) };
        var verdict = new LossJudge(desired, expected, reports).Judge();
        vote = views.Current.Leader.IsNone ? verdict.Node : null;
        Reason = verdict.Reason is not null && findings.Problem is not null
            ? $"{verdict.Reason}. This node cannot use its backups: {findings.Problem}"
            : verdict.Reason;
        return vote == view.SelfName && reports.Values.All(report => report.Vote == vote) ? verdict.Step : null;
    }

    private SurvivingLog? DescribeLog(ClusterView view)
    {
        if (view is not { ClusterId: { } cluster, Quarantine: null, Health.Voters: > 0 } || views.Statistics is not { } log)
        {
            return null;
        }

        // Until this node has asked the others, it assumes the best.
        var missing = view.Health.Members.Where(member => member.Id != view.Self
            && (reports.GetValueOrDefault(member.Name) is not { Log: not null } report || report.Node != member.Id.ToString()));
        var hasMajority = reports.Count == 0 || view.Health.CanHaveMajorityWithout([.. missing.Select(member => member.Id)]);
        var silent = missing.LastOrDefault(member => member.IsVoter && !reports.ContainsKey(member.Name));
        return new SurvivingLog(cluster, new LogEntryModel(log.LastTerm, log.LastIndex), hasMajority, silent?.Name);
    }

    private async Task<SortedDictionary<string, LossReport>> QueryAsync(LossReport own)
    {
        // Each member answers once, so the channel needs no limit.
        var progress = Channel.CreateUnbounded<QueryProgress>();
        Gossip.Tell(new SetQueryAnswer(QueryName, own.Encode() is { Length: <= LossReport.MaxBytes } bytes ? bytes : null));
        var query = new StartQuery(QueryName, Payload: default, new QueryParameters { Timeout = QueryTime }, progress.Writer);
        await Gossip.AskWithinAsync<GossipDone>(query, ActorTimeout, clock);
        await Polling.UntilAsync(() => !views.Current.Leader.IsNone, QueryTime, clock);
        progress.Writer.TryComplete();
        var answers = new SortedDictionary<string, LossReport>(StringComparer.Ordinal);
        while (progress.Reader.TryRead(out var item))
        {
            if (item is QueryAnswer answer && LossReport.Decode(answer.Payload.Span) is { } report)
            {
                answers[answer.From] = report;
            }
        }

        return answers;
    }

    // A repaired node still answers the pings of its former cluster, so gossip may keep calling it alive.
    private async Task<bool> LacksMembersAsync() =>
        await Gossip.AskWithinAsync<GossipView>(GetGossipView.Instance, ActorTimeout, clock) is { } pool && !pool.Members
            .ExceptBy(foreign.SeedsAt(clock.GetElapsedTime(0)), member => member.Address.ToString(), StringComparer.Ordinal)
            .Select(MemberTags.Read)
            .Any(peer => peer is { Status: Serf.MemberStatus.Alive, IsJoining: false, Cluster.IsNone: false });
}
