using Keva.Journal;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.History;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Ranges;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Contracts.Messages;

/// <summary>
/// Apply these committed entries, which follow the last applied one. The sender gets <see cref="EntriesApplied"/>.
/// </summary>
internal sealed record ApplyEntries(EntryBatch Entries)
{
    /// <summary>The terms of the log, for the next checkpoint.</summary>
    internal TermHistory Terms { get; init; } = TermHistory.Empty;
}

/// <summary>Sent to the gateway: the results of commands from this node's clients, and the last applied entry.</summary>
internal sealed record CommandsApplied(EntryId Last, IReadOnlyList<ApplyResult> OwnResults);

/// <summary>Read these keys once all entries up to the index are applied. The answer is <see cref="KeysRead"/>.</summary>
internal sealed record ReadKeys(long BatchId, LogIndex NotBefore, IReadOnlyList<ReadOnlyMemory<byte>> Keys)
{
    /// <summary>Key ranges to list at the same revision at which <see cref="Keys"/> are read; null for none.</summary>
    public IReadOnlyList<KeyRange>? Ranges { get; init; }

    /// <summary>Transactions that only read, for the same revision; null for none.</summary>
    internal IReadOnlyList<RangeTransaction>? Transactions { get; init; }

    /// <summary>The revision at which each key is read, or 0 for the present; null if all are read at the present.</summary>
    internal IReadOnlyList<long>? Revisions { get; init; }

    /// <summary>The read waits until this hold has ended; null for none.</summary>
    internal Hold? After { get; init; }

    /// <summary>How far the leader's time is ahead of this node's clock; null if this node does not know it.</summary>
    public TimeSpan? ClockIsBehindBy { get; init; }
}

/// <summary>Drop these reads, because nobody is waiting for them any more.</summary>
internal sealed record ForgetReads(IReadOnlySet<long> BatchIds);

/// <summary>The records, in the order of the keys. A key that does not exist has an empty record.</summary>
internal sealed record KeysRead(long BatchId, IReadOnlyList<KeyValueRecord> Records, long StoreRevision)
{
    /// <summary>The pages, in the order of the ranges; null if none were requested.</summary>
    public IReadOnlyList<ListOutcome>? Pages { get; init; }

    /// <summary>The table in the very state that was read. It says whether the group had the keys; null if that is unknown.</summary>
    internal SpaceTable? Spaces { get; init; }

    /// <summary>The hold in the very state that was read; null for none.</summary>
    internal Hold? Hold { get; init; }

    /// <summary>The positions of the keys that the store does not know at their <see cref="ReadKeys.Revisions"/>.</summary>
    internal IReadOnlySet<int>? Unknown { get; init; }

    /// <summary>The results, in the order of the transactions; null if there were none.</summary>
    internal IReadOnlyList<RangeResult>? Results { get; init; }

    /// <summary>How far the leader's time is ahead of this node's clock.</summary>
    public TimeSpan ClockIsBehindBy { get; init; }
}

/// <summary>
/// A snapshot is about to replace the state. The store must not start another checkpoint. It answers with <see cref="ReadyForReplacement"/>
/// once any checkpoint in progress has finished.
/// </summary>
internal sealed record PrepareReplacement
{
    public static readonly PrepareReplacement Instance = new();
}

internal sealed record ReadyForReplacement
{
    public static readonly ReadyForReplacement Instance = new();
}

/// <summary>
/// A snapshot is in place on the disk. The store must give up its state, so that the snapshot can be loaded without a second copy in
/// memory. The store answers with <see cref="StateDropped"/>.
/// </summary>
internal sealed record DropState
{
    public static readonly DropState Instance = new();
}

/// <summary>Also sent to the gateway: the store has no state until <see cref="StateReplaced"/>.</summary>
internal sealed record StateDropped
{
    public static readonly StateDropped Instance = new();
}

/// <summary>
/// Tells the store to use this state and its Raft configuration from now on. After switching to the new state, the store informs the
/// gateway, and answers with <see cref="SnapshotInstalled"/>. Both arguments are null if the replacement was cancelled.
/// </summary>
internal sealed record ReplaceState(StateMachine? State, ClusterConfiguration? Configuration);

/// <summary>Sent to the gateway: a snapshot has moved the state to this entry. The results of the skipped entries are unknown.</summary>
internal sealed record StateReplaced(EntryId Last);

/// <summary>Open a consistent view of the checkpoint, to send it to a follower.</summary>
internal sealed record OpenSnapshot(NodeId Peer);

internal sealed record SnapshotOpened(NodeId Peer, SnapshotDescription Snapshot);

internal sealed record ReadSnapshotChunk(NodeId Peer, long ChunkNumber);

internal sealed record SnapshotChunkRead(NodeId Peer, long ChunkNumber, ReadOnlyMemory<byte> Data, bool IsLast);

internal sealed record CloseSnapshot(NodeId Peer);

/// <param name="IsDamaged">Whether the checkpoint is damaged, so that retrying is useless.</param>
internal sealed record SnapshotFailed(NodeId Peer, bool IsDamaged);

internal sealed record BeginSnapshotReceive(SnapshotDescription Snapshot);

/// <summary>Discard the partially received snapshot.</summary>
internal sealed record GiveUpSnapshotReceive
{
    public static readonly GiveUpSnapshotReceive Instance = new();
}

internal sealed record WriteSnapshotChunk(long ChunkNumber, ReadOnlyMemory<byte> Data);

internal sealed record SnapshotChunkWritten
{
    public static readonly SnapshotChunkWritten Instance = new();
}

internal sealed record InstallSnapshot(SnapshotDescription Snapshot);

internal sealed record SnapshotInstalled
{
    public static readonly SnapshotInstalled Instance = new();
}

internal sealed record SnapshotReceiveFailed
{
    public static readonly SnapshotReceiveFailed Instance = new();
}

/// <summary>
/// The attempt to write the latest batch of changes to the checkpoint has ended. <paramref name="Problem"/> is null on success, and
/// otherwise says why the write failed.
/// </summary>
internal sealed record CheckpointWritten(StorageProblem? Problem);

/// <summary>The checkpoint has failed permanently, so the node must stop. The message says what to do.</summary>
internal sealed class CheckpointFailedException(string message) : Exception(message);

/// <summary>Asks for users' keys that belong to sessions. The answer is <see cref="SessionKeys"/>.</summary>
internal sealed record FindSessionKeys
{
    public const int MaxCount = 10_000;

    public static readonly FindSessionKeys Instance = new();
}

internal sealed record SessionKeys(IReadOnlyList<ReadOnlyMemory<byte>> Keys);
