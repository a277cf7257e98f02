namespace Keva.Journal;

/// <summary>
/// Tuning settings of <see cref="SqliteJournal"/>, which trade write latency against disk work. The defaults need to be changed only for
/// experiments.
/// </summary>
internal sealed record JournalOptions
{
    public static readonly JournalOptions Default = new();

    /// <summary>
    /// Once a transaction has this many bytes of payload, no further writes are added to it. They go into the next transaction.
    /// </summary>
    public long MaxTransactionBytes { get; init; } = 8 << 20;

    /// <summary>
    /// The size of the write-ahead log at which the journal copies it into the main file, even if writes are waiting.
    /// Writes stop until the copy is complete. A smaller size makes these pauses shorter, but causes more work in
    /// total.
    /// </summary>
    public long CheckpointBytes { get; init; } = 4 << 20;

    /// <summary>The size of the write-ahead log at which an idle journal copies it into the main file.</summary>
    public long IdleCheckpointBytes { get; init; } = 1 << 20;

    /// <summary>The journal is idle if no request has arrived for this long.</summary>
    public TimeSpan IdleAfter { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How long the journal waits before it repeats a write that failed because the disk was full.</summary>
    public TimeSpan StallRetry { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How often the journal tests whether the disk accepts writes, even if there is nothing to write. A vote must be written to disk, so
    /// the node should learn of a disk problem before the cluster needs its vote.
    /// </summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The size of a file that only reserves disk space. If the disk is full, the journal deletes the file. The freed space is enough for
    /// the writes in progress, for votes, and for a clean shutdown. Zero means no reserve.
    /// </summary>
    public long ReserveBytes { get; init; } = 16 << 20;

    /// <summary>How long the deletion of old rows may delay one transaction.</summary>
    public TimeSpan DeletionSlice { get; init; } = TimeSpan.FromMilliseconds(1);
}
