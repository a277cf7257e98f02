using System.Collections.Immutable;

namespace Keva.Node.Memory;

/// <summary>How many bytes a node may use for each purpose, in all its Raft groups together.</summary>
internal sealed record MemoryBudgets
{
    public const int MinWatches = 10_000;

    // So large that nothing reaches it, and so small that sums cannot overflow.
    private const long NoLimit = 1L << 56;

    public static MemoryBudgets Unlimited { get; } = new();

    /// <summary>The limit on keys and values: <c>store.max-bytes</c>.</summary>
    public long MaxDataBytes { get; init; } = NoLimit;

    /// <summary>By how much sessions, locks, tokens and idempotency records may still grow once the store is full.</summary>
    public long BookkeepingBytes { get; init; } = NoLimit;

    /// <summary>The limit on the log that no checkpoint covers yet, while the data is small.</summary>
    public long MaxLogBytes { get; init; } = NoLimit;

    /// <summary>The most that large data may raise <see cref="MaxLogBytes"/> to; 0 if that limit is fixed.</summary>
    public long MaxGrownLogBytes { get; init; }

    /// <summary>The limit on the log that a leader keeps for followers that lag behind.</summary>
    public long FollowerLogBytes { get; init; } = NoLimit;

    /// <summary>The limit on the chunks of snapshots that are under way. Each transfer may have one chunk in any case.</summary>
    public long SnapshotWindowBytes { get; init; } = NoLimit;

    /// <summary>The limit on the large parts of messages that have arrived, and wait for Akka to deliver the rest.</summary>
    public long AttachmentBytes { get; init; } = NoLimit;

    /// <summary>If one revision removes more keys than fit into this size, their watchers are ended instead of being notified.</summary>
    public long MaxRevisionBytes { get; init; } = NoLimit;

    /// <summary>How much of the history in memory goes into a checkpoint.</summary>
    public long SavedHistoryBytes { get; init; } = NoLimit;

    /// <summary>The smallest history for Raft groups that share one order of revisions.</summary>
    public long OrderedHistoryBytes { get; init; }

    /// <summary>The limit on the changes that wait for the nodes that write them into their backup directories.</summary>
    public long ChangeFeedBytes { get; init; } = NoLimit;

    /// <summary>The limit on the replaced records that the node keeps for the later pages of lists.</summary>
    public long KeptMomentBytes { get; init; } = NoLimit;

    /// <summary>Whether the history also holds the records that its changes replaced.</summary>
    public bool KeepsPreviousValues { get; init; }

    /// <summary>The limit on the changes that watchers have not read yet.</summary>
    public long UnreadChangeBytes { get; init; } = NoLimit;

    /// <summary>The limit on the answers that clients have not read yet.</summary>
    public long UnreadAnswerBytes { get; init; } = NoLimit;

    /// <summary>The unread requests that each connection of a client may hold, even if all connections do so.</summary>
    public long ConnectionInputBytes { get; init; } = NoLimit;

    /// <summary>Keys with these prefixes may be evicted. No prefix begins with another one.</summary>
    public ImmutableArray<byte[]> EvictPrefixes { get; init; } = [];

    /// <summary>Ordered by prefix. Elsewhere, a quota's number is its place in this list.</summary>
    public ImmutableArray<Quota> Quotas { get; init; } = [];

    /// <summary>How many watches the node's clients may have together, apart from the reserve.</summary>
    public int MaxWatches { get; init; } = MinWatches;

    /// <summary>
    /// A second bound behind <see cref="MaxWatches"/>. It also covers the watches of other nodes, of the node itself, and of an application
    /// that embeds the node.
    /// </summary>
    public int MaxWatchersOfGroup => 2 * MaxWatches;
}
