using Keva.Node.Configuration.Layers;

namespace Keva.Node.Group.Consensus;

/// <summary>
/// <c>raft</c>: the consensus. Pre-vote and check-quorum are always on, because a cluster cannot work reliably without them.
/// </summary>
internal sealed record RaftSettings
{
    /// <summary>The length of a tick. The consensus counts all other times in ticks. 1 ms to 1 s.</summary>
    public required TimeSpan TickInterval { get; init; }

    /// <summary>
    /// How often a leader sends heartbeats. 1 ms to 1 min, at least one tick, and less than half of the election timeout.
    /// </summary>
    public required TimeSpan HeartbeatInterval { get; init; }

    /// <summary>
    /// If a node hears from no leader for this long, it becomes a candidate. The node adds a random delay of up to the same length (Raft
    /// dissertation, §3.4). 10 ms to 10 min. If keva.toml contains a <c>wait_time</c> for a node, that node uses it instead of this
    /// setting.
    /// </summary>
    public required TimeSpan ElectionTimeout { get; init; }

    /// <summary>The maximum total size of the entries in one AppendEntries. A larger entry is sent alone. 1 KiB to 64 MiB.</summary>
    public required int MaxAppendBytes { get; init; }

    /// <summary>The maximum number of unanswered AppendEntries per follower. 1 to 4096.</summary>
    public required int MaxInflightAppends { get; init; }

    /// <summary>The maximum total size of the unanswered AppendEntries per follower. 1 KiB to 1 GiB.</summary>
    public required long MaxInflightBytes { get; init; }

    /// <summary>The maximum total size of the entries that wait a tick for a follower outside the quorum. 0 to 1 MiB.</summary>
    public long MaxDeferredBytes { get; init; }

    /// <summary>
    /// The maximum total size of the uncommitted entries that a leader holds. Beyond this, it refuses writes as busy. 64 KiB to 16 GiB.
    /// </summary>
    public required long MaxUncommittedBytes { get; init; }

    /// <summary>
    /// The maximum total size of the committed entries that the store has received but not applied yet. Further entries wait in the log. 64
    /// KiB to 16 GiB.
    /// </summary>
    public required long MaxUnappliedBytes { get; init; }

    /// <summary>The size of a snapshot's chunks. 4 KiB to 64 MiB.</summary>
    public required int SnapshotChunkBytes { get; init; }

    /// <summary>
    /// If a follower does not acknowledge a chunk of a snapshot in this time, the leader sends the chunk again. 10 ms to 10 min.
    /// </summary>
    public required TimeSpan SnapshotRetryInterval { get; init; }

    /// <summary>
    /// If a follower acknowledges nothing for this long, the leader abandons the snapshot transfer and starts a new transfer. 1 s to 1 h.
    /// </summary>
    public required TimeSpan SnapshotTransferTimeout { get; init; }

    /// <summary>
    /// How many entries the log keeps even though the checkpoint already covers them, so that slow followers can catch up from the log. 0
    /// to 100,000,000.
    /// </summary>
    public required long RetainedLogEntries { get; init; }

    /// <summary>
    /// The maximum total size of the entries that <see cref="RetainedLogEntries"/> keeps. Whichever of the two limits is reached first
    /// applies. 0 to 64 GiB.
    /// </summary>
    public required long RetainedLogBytes { get; init; }

    /// <summary>
    /// By how much one node's clock may run faster than another's, as a fraction: 0.1 is ten percent. A lease is shorter than the election
    /// timeout by this fraction. 0 to 0.9. Only lease reads depend on this setting (Raft dissertation, §6.4.1).
    /// </summary>
    public required double LeaseClockDrift { get; init; }

    internal static RaftSettings Bind(SettingsSection section) => new()
    {
        TickInterval = section.Duration("tick-interval", "1ms", "1s"),
        HeartbeatInterval = section.Duration("heartbeat-interval", "1ms", "1m"),
        ElectionTimeout = section.Duration("election-timeout", "10ms", "10m"),
        MaxAppendBytes = (int)section.ByteSize("max-append-bytes", "1KiB", "64MiB"),
        MaxInflightAppends = (int)section.Count("max-inflight-appends", 1, 4096),
        MaxInflightBytes = section.ByteSize("max-inflight-bytes", "1KiB", "1GiB"),
        MaxDeferredBytes = section.ByteSize("max-deferred-bytes", "0B", "1MiB"),
        MaxUncommittedBytes = section.ByteSize("max-uncommitted-bytes", "64KiB", "16GiB"),
        MaxUnappliedBytes = section.ByteSize("max-unapplied-bytes", "64KiB", "16GiB"),
        SnapshotChunkBytes = (int)section.ByteSize("snapshot-chunk-bytes", "4KiB", "64MiB"),
        SnapshotRetryInterval = section.Duration("snapshot-retry-interval", "10ms", "10m"),
        SnapshotTransferTimeout = section.Duration("snapshot-transfer-timeout", "1s", "1h"),
        RetainedLogEntries = section.Count("retained-log-entries", 0, 100_000_000),
        RetainedLogBytes = section.ByteSize("retained-log-bytes", "0B", "64GiB"),
        LeaseClockDrift = section.Fraction("lease-clock-drift", 0, 0.9),
    };
}
