namespace Keva.Raft.Log;

/// <summary>Collects a leader's new entries for one batch. A batch becomes a row in the journal, and a message to each follower.</summary>
internal sealed class BatchBuilder
{
    // A state machine can keep the array of a batch instead of copying a value, if that value is nearly all of the array. From this size
    // on, the copies on all servers cost more than the additional messages.
    private const long LargeEntryBytes = 48 * 1024;
    private const long MaxBytesBesideLargeEntry = 1024;

    private readonly List<LogEntry> entries = [];
    private long largest;

    public long Bytes { get; private set; }

    /// <summary>An empty batch has room for any entry.</summary>
    public bool HasRoomFor(in LogEntry entry, long maxBytes)
    {
        var total = Bytes + entry.Size;
        var large = Math.Max(largest, entry.Size);
        return entries.Count == 0 || (total <= maxBytes && (large < LargeEntryBytes || total - large <= MaxBytesBesideLargeEntry));
    }

    public void Add(in LogEntry entry)
    {
        entries.Add(entry);
        Bytes += entry.Size;
        largest = Math.Max(largest, entry.Size);
    }

    public LogEntry[] Take()
    {
        var taken = entries.ToArray();
        entries.Clear();
        (Bytes, largest) = (0, 0);
        return taken;
    }
}
