namespace Keva.Store.Snapshots;

/// <summary>
/// Packs records into chunks in the format that <see cref="SnapshotChunkCodec"/> describes. The records must arrive in the order of their
/// keys. A chunk has at most <paramref name="maxChunkBytes"/>, unless a single record is longer: that record gets a chunk of its own.
/// </summary>
internal sealed class SnapshotChunkWriter(int maxChunkBytes)
{
    private byte[] buffer = [];
    private int length = SnapshotChunkCodec.RecordsPrefixSize;

    /// <summary>How many records the current chunk contains.</summary>
    public int Count { get; private set; }

    /// <summary>
    /// Adds the record to the current chunk. Returns false if the record does not fit. Then <see cref="Take"/> the chunk and add the record
    /// again: an empty chunk accepts every record.
    /// </summary>
    public bool TryAdd(RecordView record)
    {
        StoreInvariant.Check(record.IsWellFormed, "a record has a key, rising revisions and a version");
        var size = checked(SnapshotChunkCodec.RecordOverhead + record.Key.Length + record.Value.Length);
        if (Count > 0 && size > maxChunkBytes - length)
        {
            return false;
        }

        Reserve(size);
        SnapshotChunkCodec.WriteRecord(buffer.AsSpan(length), record);
        length += size;
        Count++;
        return true;
    }

    /// <summary>
    /// Returns the current chunk and begins a new one. The chunk belongs to the caller. Call this only if the chunk contains at least one
    /// record.
    /// </summary>
    public ReadOnlyMemory<byte> Take()
    {
        if (Count == 0)
        {
            throw new InvalidOperationException("The chunk contains no record yet.");
        }

        SnapshotChunkCodec.WriteRecordsPrefix(buffer, Count);
        var chunk = buffer.AsMemory(0, length);
        buffer = [];
        length = SnapshotChunkCodec.RecordsPrefixSize;
        Count = 0;
        return chunk;
    }

    private void Reserve(int size)
    {
        var needed = checked(length + size);
        if (needed > buffer.Length)
        {
            // Double the buffer each time, but do not exceed the largest size that a chunk can need.
            var capacity = Math.Max(needed, Math.Min(maxChunkBytes, Math.Max(1024, (int)Math.Min(2L * buffer.Length, int.MaxValue))));
            var larger = GC.AllocateUninitializedArray<byte>(capacity);
            buffer.AsSpan(0, Math.Min(length, buffer.Length)).CopyTo(larger);
            buffer = larger;
        }
    }
}
