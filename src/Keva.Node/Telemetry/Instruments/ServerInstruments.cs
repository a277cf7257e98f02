using System.Diagnostics.Metrics;
using Keva.Api;
using Keva.Node.Clustering;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft.Messages;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_server_…</c>: consensus, and the requests of clients.</summary>
internal static class ServerInstruments
{
    private static readonly double[] ReadIndexBounds =
        [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];

    // The errors with which the gateway can answer a write or a read.
    private static readonly KevaError[] WriteErrors =
    [
        KevaError.Busy, KevaError.NoLeader, KevaError.NotLeader, KevaError.Stopping,
        KevaError.Joining, KevaError.OutcomeUnknown, KevaError.DiskFull, KevaError.StoreFull, KevaError.NotReady,
    ];

    private static readonly KevaError[] ReadErrors =
        [KevaError.Busy, KevaError.NoLeader, KevaError.Stopping, KevaError.Joining, KevaError.NotReady];

    public static void Add(Meter meter, ClusterViewHolder views, GatewayStatistics gateway, GroupTotals groups)
    {
        AddLeadership(meter, views);
        AddProposals(meter, views, gateway, groups);
        AddReads(meter, gateway, groups);
        AddLog(meter, views, groups);
    }

    private static void AddLeadership(Meter meter, ClusterViewHolder views)
    {
        meter.CreateObservableGauge(
            "keva_server_has_leader", () => Measure.Flag(!views.Current.Leader.IsNone), description: "1 if this node knows a leader.");
        meter.CreateObservableGauge(
            "keva_server_is_leader",
            () => Measure.Flag(views.Current.Leader == views.Current.Self && !views.Current.Self.IsNone),
            description: "1 if this node leads.");
        meter.CreateObservableGauge(
            "keva_server_is_voter",
            () => Measure.Flag(views.Current.Members.Any(member => member.Id == views.Current.Self && member.Role != MemberRole.Learner)),
            description: "1 if this node is a voter, 0 if it is a learner or no member.");
        meter.CreateObservableGauge(
            "keva_server_is_ready",
            () => Measure.Flag(views.Current.IsReady),
            description: "1 if /health/ready returns 200: the node knows a leader and has caught up.");
        meter.CreateObservableGauge(
            "keva_server_handicap", () => Handicaps(views.Current), description: "1 for the reason why this node should not lead.");
        meter.CreateObservableGauge(
            "keva_server_quarantined",
            () => Quarantine.All.Select(one => Measure.Tagged(Measure.Flag(views.Current.Quarantine == one), "reason", one.Name)),
            description: "1 if this node neither votes nor serves, because its data does not fit the cluster's.");
        meter.CreateObservableGauge("keva_server_term", () => views.Current.Term.Value, description: "The current term of Raft.");
        meter.CreateObservableCounter(
            "keva_server_leader_changes_seen_total",
            () => views.Statistics?.LeaderChanges ?? 0,
            description: "How often the leader changed, as this node saw it.");
        meter.CreateObservableGauge("keva_server_members", () => Members(views.Current), description: "Members by role and status.");
        meter.CreateObservableGauge(
            "keva_server_akka_members", () => AkkaMembers(views.Current), description: "Members of Akka.Cluster by status.");
        meter.CreateObservableGauge(
            "keva_server_failures_tolerated",
            () => views.Evaluate().Overall.Spare,
            description: "How many more nodes may fail before writes stop, in a space or outside. Negative if writes have stopped. "
                + "0 also if this node does not know.");
        meter.CreateObservableGauge(
            "keva_server_spaces",
            () => Spaces(SpaceSummaries.Summarize(views.Evaluate().Spaces)),
            description: "All spaces by their health.");
    }

    private static IEnumerable<Measurement<long>> Handicaps(ClusterView view) => Enum.GetValues<Handicap>()
        .Select(handicap => new MemberFitness(handicap).Label)
        .OfType<string>()
        .Select(label => Measure.Tagged(Measure.Flag(view.FindMember(view.Self)?.Fitness.Label == label), "reason", label));

    private static IEnumerable<Measurement<long>> Spaces(SpaceSummary spaces) =>
    [
        Measure.Tagged<long>(spaces.Whole, "health", "whole"),
        Measure.Tagged<long>(
            spaces.Count - spaces.Whole - spaces.WithoutQuorum - spaces.Restoring - spaces.Unknown, "health", "lacks_replica"),
        Measure.Tagged<long>(spaces.WithoutQuorum, "health", "no_quorum"),
        Measure.Tagged<long>(spaces.Restoring, "health", "restoring"),
        Measure.Tagged<long>(spaces.Unknown, "health", "unknown"),
    ];

    private static IEnumerable<Measurement<long>> AkkaMembers(ClusterView view) => Enum.GetValues<ActorSystemStatus>()
        .Select(status =>
            Measure.Tagged(view.Members.LongCount(member => member.ActorSystem == status), "status", status.ToString().ToLowerInvariant()));

    private static void AddProposals(Meter meter, ClusterViewHolder views, GatewayStatistics gateway, GroupTotals groups)
    {
        meter.CreateObservableCounter(
            "keva_server_proposals_committed_total",
            OnceReady(views, view => view.CommitIndex),
            description: "Index of the last entry that this node knows to be committed.");
        meter.CreateObservableCounter(
            "keva_server_proposals_applied_total",
            OnceReady(views, view => view.AppliedIndex),
            description: "Index of the last entry that this node has applied.");
        meter.CreateObservableCounter(
            "keva_server_proposals_failed_total",
            () => WriteErrors.Select(error => Measure.Tagged(gateway.FailedWrites(error), "reason", ErrorCodes.CodeOf(error))),
            description: "Writes that this node answered with an error.");
        meter.CreateObservableCounter(
            "keva_server_proposals_refused_total",
            () =>
                Enum.GetValues<ProposalRefusal>()
                    .Select(reason => Measure.Tagged(gateway.RefusedProposals(reason), "reason", NameOf(reason))),
            description: "Writes that consensus refused. The node proposes most of them again.");
        meter.CreateObservableGauge(
            "keva_server_proposals_pending",
            () => groups.SumGateways(one => one.PendingWrites),
            description: "Writes of this node's clients that wait for their answer.");
        meter.CreateObservableGauge(
            "keva_server_proposals_pending_bytes",
            () => groups.SumGateways(one => one.QueuedBytes),
            "By",
            "Bytes of keys and values in writes that wait for their answer.");
    }

    // After a restart, the commit index and the applied index are lower than before, until the node has caught up. If a counter that shows
    // such an index decreased, Prometheus would treat the decrease as a counter reset and count all entries again. So report nothing until
    // the node is ready.
    private static Func<IEnumerable<Measurement<long>>> OnceReady(ClusterViewHolder views, Func<ClusterView, long> index)
    {
        var wasReady = false;
        return () =>
        {
            var view = views.Current;
            wasReady |= view.IsReady;
            return wasReady ? [new(index(view))] : [];
        };
    }

    private static void AddReads(Meter meter, GatewayStatistics gateway, GroupTotals groups)
    {
        meter.CreateObservableGauge(
            "keva_server_reads_pending",
            () => groups.SumGateways(one => one.PendingReads),
            description: "Reads of this node's clients that wait for their answer.");
        meter.CreateObservableCounter(
            "keva_server_reads_failed_total",
            () => ReadErrors.Select(error => Measure.Tagged(gateway.FailedReads(error), "reason", ErrorCodes.CodeOf(error))),
            description: "Reads that this node answered with an error.");
        var waits = meter.Seconds(
            "keva_server_read_index_duration_seconds",
            "How long reads wait until the leader has confirmed that it still leads.",
            ReadIndexBounds);
        gateway.ReadIndexWaited += wait => waits.Record(wait.TotalSeconds);
    }

    private static void AddLog(Meter meter, ClusterViewHolder views, GroupTotals groups)
    {
        meter.CreateObservableGauge(
            "keva_server_log_entries", () => groups.SumLogs(log => log.LogEntries), description: "Log entries in memory.");
        meter.CreateObservableGauge(
            "keva_server_log_bytes", () => groups.SumLogs(log => log.LogBytes), "By", "Bytes of log entries in memory.");
        meter.CreateObservableGauge(
            "keva_server_log_undurable_entries",
            () => groups.SumLogs(log => log.LastIndex - log.DurableIndex),
            description: "Log entries that are not on this node's disk yet.");
        meter.CreateObservableCounter(
            "keva_server_messages_ignored_total",
            () => views.Statistics?.IgnoredMessages ?? 0,
            description: "Messages of other nodes that this node ignored because they came too late.");
    }

    private static IEnumerable<Measurement<long>> Members(ClusterView view) => view.Members
        .GroupBy(member => (member.Role, member.Status))
        .Select(group => new Measurement<long>(
            group.Count(),
            new KeyValuePair<string, object?>("role", MemberLabels.Of(group.Key.Role)),
            new KeyValuePair<string, object?>("status", MemberLabels.Of(group.Key.Status))));

    private static string NameOf(ProposalRefusal reason) => reason switch
    {
        ProposalRefusal.NotLeader => "not_leader",
        ProposalRefusal.Busy => "busy",
        ProposalRefusal.DiskFull => "disk_full",
        ProposalRefusal.StoreFull => "store_full",
        _ => "stopping",
    };
}
