using Keva.Api;
using Keva.Journal;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Memory;
using Keva.Node.Memory.Usage;
using Keva.Node.Security;
using Keva.Node.Telemetry.Measuring;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Layouts;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>The state of a node at one moment. The rules for warnings check it.</summary>
/// <param name="Now">Monotonic time.</param>
/// <param name="WallClock">The machine's clock.</param>
/// <param name="View">The cluster.</param>
/// <param name="Consensus">The statistics of consensus; null before it runs.</param>
/// <param name="Journal">The journal's counters; null before it is open.</param>
/// <param name="WorstSync">The longest transaction of the journal since the last check; zero if there was none.</param>
/// <param name="ProbeMedian">The median time of a small durable write when the node started; zero if it is unknown.</param>
/// <param name="CheckpointFailures">How many times in a row the checkpoint could not be written.</param>
/// <param name="CheckpointDamage">Why the checkpoint cannot be read; null if no damage is known.</param>
/// <param name="Disk">The state of the disk; null if it is unknown.</param>
/// <param name="DiskPendingFor">How long the query for the disk's free space has been waiting for an answer.</param>
/// <param name="Mailboxes">The number of messages in each actor's mailbox.</param>
internal sealed record NodeMeasurements(
    TimeSpan Now,
    DateTimeOffset WallClock,
    ClusterView View,
    ConsensusStatistics? Consensus,
    JournalStatistics? Journal,
    TimeSpan WorstSync,
    TimeSpan ProbeMedian,
    long CheckpointFailures,
    string? CheckpointDamage,
    DiskUsage? Disk,
    TimeSpan DiskPendingFor,
    IReadOnlyList<(string Actor, int Messages)> Mailboxes)
{
    /// <summary>Why other nodes cannot reach this one; null if they can.</summary>
    public string? IsolationReason { get; init; }

    /// <summary>The seeds that are in another cluster with this cluster's name.</summary>
    public IReadOnlyList<string> ForeignSeeds { get; init; } = [];

    /// <inheritdoc cref="Contracts.FoundingStatus.ClaimantAt"/>
    internal string? Claimant { get; init; }

    /// <inheritdoc cref="Contracts.FoundingStatus.IsListening"/>
    internal bool IsListeningForMembers { get; init; }

    /// <summary>Why the desired state is not reached; null if it is.</summary>
    public Finding? DesiredState { get; init; }

    /// <summary>Why this node's supervisor gets no stop permit; null if no supervisor waits.</summary>
    public string? StopWaitReason { get; init; }

    /// <summary>If this process has founded its cluster: another cluster with keys in the backup directory.</summary>
    public string? FormerCluster { get; init; }

    /// <summary>The leader's current time, which decides when keys expire; null if the node does not know it.</summary>
    public DateTimeOffset? LogTime { get; init; }

    /// <summary>The state of the node's TLS; null before it is known.</summary>
    public SecurityMeasurements? Security { get; init; }

    /// <summary>The health of all spaces.</summary>
    public IReadOnlyList<SpaceHealth> Spaces { get; init; } = [];

    /// <summary>This node's replicas of spaces.</summary>
    public IReadOnlyList<SpaceMeasurements> Replicas { get; init; } = [];

    /// <summary>Null if no keys were ever moved.</summary>
    public Layout? Layout { get; init; }

    /// <inheritdoc cref="RoundStatistics.SilentGroups"/>
    public IReadOnlyList<string> SilentGroups { get; init; } = [];

    /// <summary>Null if the node writes no scheduled backups.</summary>
    public BackupStatusModel? Backup { get; init; }

    public long DroppedLogLines { get; init; }

    /// <inheritdoc cref="Logging.LogQueue.BlockedFor"/>
    public TimeSpan LogBlockedFor { get; init; }

    /// <summary>How often telemetry could not be sent to the collector.</summary>
    public long ExportErrors { get; init; }

    /// <inheritdoc cref="ClusterStatus.Leaving"/>
    public IReadOnlyList<NodeId> Leaving { get; init; } = [];

    /// <inheritdoc cref="ClusterStatus.HasUnusableCertificate"/>
    public bool HasUnusableCertificate { get; init; }

    /// <inheritdoc cref="ClusterStatus.Detours"/>
    public IReadOnlyList<Detour> Detours { get; init; } = [];

    public OverallHealth Health => new ClusterStatus(View, Spaces, Leaving, HasUnusableCertificate, Detours).Overall;

    /// <summary>The node's use and limit; null before they are known.</summary>
    public NodeCapacity? Capacity { get; init; }

    /// <summary>The prefixes whose keys may be evicted.</summary>
    public IReadOnlyList<byte[]> EvictPrefixes { get; init; } = [];

    /// <inheritdoc cref="NodeMemory.Victims"/>
    public (long New, long Old) Victims { get; init; }

    public IReadOnlyList<(Quota Quota, long UsedBytes)> Quotas { get; init; } = [];

    /// <summary>The limits that the node's clients share.</summary>
    public IReadOnlyList<LimitUse> Limits { get; init; } = [];

    /// <summary>The tokens that expire, and that have sent requests to this node.</summary>
    public IReadOnlyList<AccessToken> UsedTokens { get; init; } = [];

    /// <summary>Returns null until the folders are counted. Counting reads all keys, so call this only for a warning.</summary>
    public required Func<FolderModel?> PollLargestFolder { get; init; }

    /// <summary>The size of the longest key together with the longest value.</summary>
    public long LargestWrite { get; init; }

    /// <summary>The requests without a token; null before they are counted.</summary>
    public AnonymousMeasurements? Anonymous { get; init; }
}
