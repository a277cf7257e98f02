using Keva.Journal.Directories;
using Keva.Node.Configuration.Layers;

namespace Keva.Node.Journaling;

/// <summary>
/// <c>journal</c>: how the node stores its log. A write is always on the disk before it is acknowledged; no setting changes that.
/// </summary>
internal sealed record JournalSettings
{
    private const long DefaultMaxLogBytes = 64 << 20;
    private const int DefaultMaxLogEntries = 200_000;

    /// <summary>
    /// The journal that stores the log: <c>keva</c> or <c>sql</c>. A node must keep using the journal with which it first started.
    /// </summary>
    public required JournalKind Plugin { get; init; }

    /// <summary>
    /// Time between two passes that write changed keys to the checkpoint file. A pass starts early when clients pause their writes. The
    /// pause must last five seconds or a sixth of this interval, whichever is shorter. 100 ms to 1 h.
    /// </summary>
    public required TimeSpan CheckpointInterval { get; init; }

    /// <summary>
    /// The node writes the checkpoint early when the log has this many bytes that are not in the checkpoint. 64 KiB to 16 GiB.
    /// </summary>
    public required long CheckpointMaxLogBytes { get; init; }

    /// <summary>
    /// The node writes the checkpoint early when the log has this many entries that are not in the checkpoint. 1 to 100,000,000.
    /// </summary>
    public required int CheckpointMaxLogEntries { get; init; }

    /// <summary>Time between two attempts to write to a disk that is full or failing. 10 ms to 1 min.</summary>
    public required TimeSpan RetryInterval { get; init; }

    /// <summary>If SQLite's write-ahead log grows beyond this size, its pages are moved into the database file. 256 KiB to 1 GiB.</summary>
    public required long WalBytes { get; init; }

    /// <summary>
    /// The size of a file whose only purpose is to reserve disk space. If the disk is full, the node releases this space, which is enough
    /// to record votes and to shut down cleanly. 0 to 16 GiB; 0 means no such file.
    /// </summary>
    public required long ReserveBytes { get; init; }

    /// <summary>Whether the two limits on the log rise with the size of the data. Only their defaults do.</summary>
    internal bool LogGrowsWithData => CheckpointMaxLogBytes == DefaultMaxLogBytes && CheckpointMaxLogEntries == DefaultMaxLogEntries;

    internal static JournalSettings Bind(SettingsSection section) => new()
    {
        Plugin = section.Choice("plugin", ("keva", JournalKind.Keva), ("sql", JournalKind.Sql)),
        CheckpointInterval = section.Duration("checkpoint-interval", "100ms", "1h"),
        CheckpointMaxLogBytes = section.ByteSize("checkpoint-max-log-bytes", "64KiB", "16GiB"),
        CheckpointMaxLogEntries = (int)section.Count("checkpoint-max-log-entries", 1, 100_000_000),
        RetryInterval = section.Duration("retry-interval", "10ms", "1m"),
        WalBytes = section.ByteSize("wal-bytes", "256KiB", "1GiB"),
        ReserveBytes = section.ByteSize("reserve-bytes", "0B", "16GiB"),
    };
}
