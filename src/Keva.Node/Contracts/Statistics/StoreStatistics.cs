using Keva.Store;
using Keva.Store.Idempotency;
using Keva.Store.Rounds;

namespace Keva.Node.Contracts.Statistics;

/// <summary>Statistics of the state machine, readable from any thread. Only the store actor writes them.</summary>
internal sealed class StoreStatistics
{
    private long keys;
    private long bytes;
    private long reservedBytes;
    private long revision;
    private long appliedIndex;
    private long checkpointIndex;
    private long dirtyKeys;
    private long dirtyBytes;
    private long waitingReads;
    private long sessions;
    private long answers;
    private long watchers;
    private long history;
    private long historyBytes;
    private long steps;
    private volatile bool isWatched;
    private volatile IReadOnlyList<KeyValuePair<AnswerOwner, AnswerTotal>> answerOwners = [];
    private volatile RoundState rounds = RoundState.Empty;
    private volatile IReadOnlyList<ReadOnlyMemory<byte>> overdueSessions = [];

    /// <summary>Grows with each message that the store takes, and with each entry that it applies. Only the store sets this.</summary>
    internal long Steps { get => Volatile.Read(ref steps); set => Volatile.Write(ref steps, value); }

    /// <summary>The budgets of all rules for versions.</summary>
    internal long ReservedBytes => Volatile.Read(ref reservedBytes);

    /// <summary>The store sets this before it answers the commands that have led to it.</summary>
    internal RoundState Rounds
    {
        get => rounds;
        set => rounds = value;
    }

    /// <summary>The keys of the sessions that the last expiry has left to the coordinator of rounds.</summary>
    internal IReadOnlyList<ReadOnlyMemory<byte>> OverdueSessions
    {
        get => overdueSessions;
        set => overdueSessions = value;
    }

    /// <summary>Whether a client waits for this replica's changes. The node's own watch of the tokens does not count.</summary>
    internal bool IsWatched
    {
        get => isWatched;
        set => isWatched = value;
    }

    internal IReadOnlyList<KeyValuePair<AnswerOwner, AnswerTotal>> AnswerOwners => answerOwners;

    public long Keys => Volatile.Read(ref keys);

    /// <summary>The size of all keys and values in bytes.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    public long Revision => Volatile.Read(ref revision);

    public long AppliedIndex => Volatile.Read(ref appliedIndex);

    /// <summary>The last index that is in the checkpoint on the disk.</summary>
    public long CheckpointIndex => Volatile.Read(ref checkpointIndex);

    /// <summary>The number of keys that changed since the node last began to write changes to the checkpoint.</summary>
    public long DirtyKeys => Volatile.Read(ref dirtyKeys);

    public long DirtyBytes => Volatile.Read(ref dirtyBytes);

    /// <summary>The number of batches of reads that wait until this node has applied more entries.</summary>
    public long WaitingReads => Volatile.Read(ref waitingReads);

    /// <summary>The number of open client sessions.</summary>
    public long Sessions => Volatile.Read(ref sessions);

    /// <summary>The number of idempotency records, which are kept in case a client retries its request.</summary>
    public long Answers => Volatile.Read(ref answers);

    /// <summary>The number of watches that this replica serves, for clients, for merges and for other nodes.</summary>
    public long Watchers => Volatile.Read(ref watchers);

    /// <summary>The number of changes that are kept for watchers that reconnect.</summary>
    public long History => Volatile.Read(ref history);

    public long HistoryBytes => Volatile.Read(ref historyBytes);

    internal void PublishWatches(int clients, int changes, long changeBytes)
    {
        Volatile.Write(ref watchers, clients);
        Volatile.Write(ref history, changes);
        Volatile.Write(ref historyBytes, changeBytes);
    }

    internal void Publish(StateMachine state, long checkpointedIndex, int pendingReads)
    {
        answerOwners = state.AnswerOwners.All;
        Volatile.Write(ref keys, state.Count);
        Volatile.Write(ref bytes, state.ContentBytes);
        Volatile.Write(ref reservedBytes, state.Spaces.VersionRules.ReservedBytes);
        Volatile.Write(ref sessions, state.SessionCount);
        Volatile.Write(ref answers, state.AnswerCount);
        Volatile.Write(ref revision, state.Revision);
        Volatile.Write(ref appliedIndex, state.AppliedIndex);
        Volatile.Write(ref checkpointIndex, checkpointedIndex);
        Volatile.Write(ref dirtyKeys, state.DirtyCount);
        Volatile.Write(ref dirtyBytes, state.DirtyBytes);
        Volatile.Write(ref waitingReads, pendingReads);
    }
}
