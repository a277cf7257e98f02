namespace Keva.Raft.Log;

/// <summary>
/// Entries with consecutive indexes, in the form in which they are stored and sent. They are encoded at most once,
/// however many servers and journals receive them. A batch never changes.
/// </summary>
internal sealed class EntryBatch
{
    public static readonly EntryBatch Empty = new([]);

    private readonly LogEntry[] entries;

    // The journal and the network connections use the same batch from different threads. So the encoded bytes are wrapped in a class: a
    // reference can be replaced atomically, but a ReadOnlyMemory cannot. At worst, two threads encode the same entries.
    private EncodedForm? encoded;

    /// <param name="entries">The array belongs to the batch from now on. Indexes must be consecutive, and terms must not decrease.</param>
    public EntryBatch(LogEntry[] entries)
        : this(entries, null)
    {
    }

    private EntryBatch(LogEntry[] entries, ReadOnlyMemory<byte>? encoded)
    {
        for (var i = 1; i < entries.Length; i++)
        {
            Invariant.Check(entries[i].Index == entries[i - 1].Index.Next(), "indexes in a batch are consecutive");
            Invariant.Check(entries[i].Term >= entries[i - 1].Term, "terms never decrease along the log");
        }

        this.entries = entries;
        this.encoded = encoded is { } bytes ? new EncodedForm(bytes) : null;
        foreach (ref readonly var entry in Entries)
        {
            Size += entry.Size;
        }
    }

    public int Count => entries.Length;

    public bool IsEmpty => entries.Length == 0;

    public ReadOnlySpan<LogEntry> Entries => entries;

    public LogEntry this[int position] => entries[position];

    public EntryId First => entries[0].Id;

    public EntryId Last => entries[^1].Id;

    /// <summary>The sum of <see cref="LogEntry.Size"/> over all entries.</summary>
    public long Size { get; }

    /// <summary>The entries as encoded by <see cref="EntryBatchCodec"/>.</summary>
    public ReadOnlyMemory<byte> Encoded => (encoded ??= new EncodedForm(EntryBatchCodec.Encode(entries))).Bytes;

    /// <summary>Reads a batch from bytes that may be malformed. Returns false unless the bytes are exactly one well-formed batch.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out EntryBatch batch)
    {
        if (!EntryBatchCodec.TryDecode(bytes, out var decoded))
        {
            batch = Empty;
            return false;
        }

        batch = new EntryBatch(decoded, bytes);
        return true;
    }

    /// <summary>
    /// Encodes the entries, and points their payloads into the encoded form, as on a follower. The log then holds one array for the batch,
    /// and the proposals die before the garbage collector has to move them.
    /// </summary>
    internal static EntryBatch Pack(LogEntry[] entries)
    {
        var bytes = EntryBatchCodec.Encode(entries);
        var end = EntryBatchCodec.HeaderSize;
        foreach (ref var entry in entries.AsSpan())
        {
            var start = end + EntryBatchCodec.EntryOverhead;
            end = start + entry.Payload.Length;
            entry = entry with { Payload = bytes[start..end] };
        }

        return new EntryBatch(entries, bytes);
    }

    private sealed record EncodedForm(ReadOnlyMemory<byte> Bytes);
}
