using System.Diagnostics.Metrics;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Store.Layouts;

namespace Keva.Node.Telemetry.Instruments;

/// <summary>The metrics <c>keva_space_…</c>: the health of all spaces, and the replicas on this node.</summary>
internal static class SpaceInstruments
{
    public static void Add(Meter meter, ClusterViewHolder views, Func<IReadOnlyList<SpaceMeasurements>> spaces)
    {
        meter.CreateObservableGauge("keva_space_keys", () => SizeOf(space => space.Statistics.Keys), description: "Keys in the space.");
        meter.CreateObservableGauge(
            "keva_space_bytes", () => SizeOf(space => space.Statistics.Bytes), "By", "Bytes of the space's keys and values.");
        meter.CreateObservableGauge(
            "keva_space_is_leader",
            () => spaces().Select(space => Measure.Tagged(space.View.Leader == space.View.Self ? 1 : 0, "space", space.Prefix)),
            description: "1 if this node leads the space, otherwise 0.");
        meter.CreateObservableGauge(
            "keva_space_failures_tolerated",
            () => views.Evaluate().Spaces.Select(space => Measure.Tagged(space.Spare, "space", space.Prefix)),
            description: "How many more members can fail before the space takes no writes. Negative if it takes none now.");

        // After a restart, a replica applies its log only when a leader says what is committed. Until then, its size means nothing.
        IEnumerable<Measurement<long>> SizeOf(Func<SpaceMeasurements, long> number) =>
            spaces().Where(space => space.WasReady).Select(space => Measure.Tagged(number(space), "space", space.Prefix));
    }

    /// <summary>Lags and elections mean nothing if they are added up over groups. So each space has series of its own.</summary>
    public static void AddLags(Meter meter, Func<IReadOnlyList<SpaceMeasurements>> spaces)
    {
        meter.CreateObservableCounter(
            "keva_space_leader_changes_seen_total",
            () => PerReplica(space => space.Consensus?.LeaderChanges ?? 0),
            description: "How often the space's leader changed, as this replica saw it.");
        meter.CreateObservableGauge(
            "keva_space_apply_lag_entries",
            () => PerReplica(space => Math.Max(0, space.View.CommitIndex - space.View.AppliedIndex)),
            description: "Committed log entries that this replica has not applied yet.");
        meter.CreateObservableGauge(
            "keva_space_checkpoint_lag_entries",
            () => PerReplica(space => Math.Max(0, space.Statistics.AppliedIndex - space.Statistics.CheckpointIndex)),
            description: "Applied log entries that this replica's checkpoint lacks. A restart replays them.");
        meter.CreateObservableGauge(
            "keva_space_peer_lag_entries",
            () => spaces().SelectMany(
                space => NetworkInstruments.LagsOf(space.View, space.Consensus),
                (space, lag) => new Measurement<long>(lag.Entries, new("space", space.Prefix), new("peer", lag.Peer.Name))),
            description: "On the space's leader: log entries that the peer has not stored yet.");

        IEnumerable<Measurement<long>> PerReplica(Func<SpaceMeasurements, long> number) =>
            spaces().Select(space => Measure.Tagged(number(space), "space", space.Prefix));
    }

    /// <summary>The metrics <c>keva_cross_group_…</c>.</summary>
    public static void Add(Meter meter, RoundStatistics rounds)
    {
        meter.CreateObservableCounter(
            "keva_cross_group_requests_total", () => rounds.Requests, description: "Writes through this node that spanned Raft groups.");
        meter.CreateObservableCounter(
            "keva_cross_group_held_writes_total",
            () => rounds.HeldWrites,
            description: "Writes through this node that waited for a key that a transaction over several Raft groups held.");
        meter.CreateObservableCounter<long>(
            "keva_cross_group_rounds_total",
            () => [Measure.Tagged(rounds.Committed, "result", "committed"), Measure.Tagged(rounds.Aborted, "result", "aborted")],
            description: "Two-phase commits that this node has coordinated. Each serves a batch of requests.");
    }

    /// <summary>The metrics <c>keva_spread_…</c>. A cluster that has never moved keys has no such series.</summary>
    public static void Add(Meter meter, Func<Layout?> layout)
    {
        meter.CreateObservableGauge(
            "keva_spread_parts", () => MeasureLayout(one => one.Rules.Parts), description: "Parts onto which keys are hashed.");
        meter.CreateObservableGauge(
            "keva_spread_keys_left",
            () => MeasureLayout(one => one.IsSettled ? 0 : Math.Max(1, one.KeysToMove - one.KeysMoved)),
            description: "About how many keys must still move to another Raft group. 0 if no move is under way.");

        IEnumerable<Measurement<long>> MeasureLayout(Func<Layout, long> number) => layout() is { } present ? [new(number(present))] : [];
    }
}
