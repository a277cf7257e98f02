namespace Keva.Journal;

/// <summary>One transaction of the journal.</summary>
/// <param name="Writes">How many writes the transaction contained; at least one.</param>
/// <param name="Rows">How many rows it inserted.</param>
/// <param name="PayloadBytes">Bytes of payload in these rows.</param>
/// <param name="Duration">The time until the transaction was durable, including the sync to disk.</param>
/// <param name="IsLast">True if no other write was waiting when the transaction became durable.</param>
internal readonly record struct JournalCommit(int Writes, int Rows, long PayloadBytes, TimeSpan Duration, bool IsLast);

/// <summary>Counters since the journal was opened.</summary>
/// <param name="QueueDepth">Writes that were submitted but are not durable yet.</param>
/// <param name="Commits">Transactions that inserted rows. Each of them needed one sync to disk.</param>
/// <param name="Writes">Durable writes.</param>
/// <param name="Rows">Inserted rows.</param>
/// <param name="PayloadBytes">Bytes of payload in the inserted rows.</param>
/// <param name="LastCommitDuration">How long the last transaction took; zero before the first.</param>
/// <param name="IsStalled">Whether writes wait because the disk is full or read-only.</param>
internal readonly record struct JournalStatistics(
    int QueueDepth,
    long Commits,
    long Writes,
    long Rows,
    long PayloadBytes,
    long RowsDeleted,
    TimeSpan LastCommitDuration,
    bool IsStalled)
{
    /// <summary>How long the current disk operation has lasted so far. Zero if there is none.</summary>
    public TimeSpan BusyFor { get; init; }

    /// <summary>The latest cause of the present stall; null if there is no stall, or if the journal does not record the cause.</summary>
    internal StorageProblemKind? StalledBy { get; init; }
}
