namespace Keva.Journal.Checkpoints;

/// <summary>
/// Applies changes to the records of one or more adjacent blocks, and divides the result into new blocks. One object serves many merges, so
/// that its buffer is allocated only once.
/// </summary>
/// <param name="blockBytes">
/// The maximum size of a block, counting its first key and its records. Only a block with a single record may be larger.
/// </param>
internal sealed class CheckpointMerge(int blockBytes)
{
    // Leave some room in each block. Otherwise, a full block would have to be split as soon as one of its variable-length numbers, such as
    // a revision, grows by one byte.
    private readonly int filledBytes = blockBytes - blockBytes / 16;
    private byte[] bytes = new byte[2 * blockBytes];
    private int length;
    private int recordCount;
    private int taken;

    // The first key of the first resulting block. Null once TryTake has returned that block.
    private byte[]? firstKey;

    /// <summary>Whether the merged records are so few that the next block should be joined with them.</summary>
    public bool IsSmall => length < blockBytes / 4;

    /// <summary>
    /// The next block can be joined with the merged records only if it has at most this many bytes. If the merge has deleted all records,
    /// there is no limit, because the next block must take over their key range.
    /// </summary>
    public int MaxNeighbourBytes => length == 0 ? int.MaxValue : filledBytes - length;

    /// <summary>Begins a new merge.</summary>
    /// <param name="firstBlockKey">The first key of the first block to merge. The first resulting block keeps this key.</param>
    public void Begin(byte[] firstBlockKey)
    {
        firstKey = firstBlockKey;
        length = 0;
        recordCount = 0;
        taken = 0;
    }

    /// <summary>Adds the next block and merges its changes.</summary>
    /// <param name="blockKey">The first key of the block.</param>
    /// <param name="records">The records in the block; empty if there is no block yet.</param>
    /// <param name="delta">The list that contains the changes.</param>
    /// <param name="start">The position of the first change that belongs to the block.</param>
    /// <param name="end">The position after the last change that belongs to the block.</param>
    /// <returns>How many records the block had before the merge; null if it is malformed.</returns>
    public int? Add(ReadOnlySpan<byte> blockKey, ReadOnlySpan<byte> records, OrderedChanges delta, int start, int end)
    {
        var cursor = new CheckpointBlockCursor(blockKey, records);
        var isOnRecord = cursor.MoveNext();
        var copied = 0;
        for (var position = start; position < end; position++)
        {
            if (!delta.IsLastOfItsKey(position))
            {
                continue;
            }

            ref readonly var change = ref delta[position];
            var key = change.Key.Span;
            var order = -1;
            while (isOnRecord && (order = cursor.Key.SequenceCompareTo(key)) < 0)
            {
                isOnRecord = cursor.MoveNext();
            }

            Append(records[copied..cursor.Start]);
            copied = cursor.Start;
            if (isOnRecord && order == 0)
            {
                copied = cursor.End;
                recordCount--;
                isOnRecord = cursor.MoveNext();
            }

            if (change.Record is { } record)
            {
                Append(record);
            }
        }

        while (isOnRecord)
        {
            isOnRecord = cursor.MoveNext();
        }

        Append(records[copied..]);
        recordCount += cursor.Count;
        return cursor.IsMalformed ? null : cursor.Count;
    }

    /// <summary>
    /// Takes the next block of the result. The block is valid until the next call of <see cref="Add"/>. All blocks get about the same size.
    /// However, if the merge includes the last block of the file, all resulting blocks except the last are filled as far as allowed. If
    /// keys are added in ascending order, they all go into the last block, so extra room in the earlier blocks would never be used.
    /// </summary>
    /// <returns>False if no records are left.</returns>
    public bool TryTake(bool isEndOfKeys, out CheckpointBlock block)
    {
        var rest = bytes.AsSpan(taken, length - taken);
        var cursor = new CheckpointBlockCursor([], rest);
        if (!cursor.MoveNext())
        {
            block = default;
            return false;
        }

        var blockKey = firstKey ?? cursor.Key;
        var maxBytes = blockBytes - blockKey.Length;
        var end = rest.Length;
        var count = recordCount;
        if (end > maxBytes)
        {
            var blocks = (rest.Length + filledBytes - 1) / filledBytes;
            var wanted = isEndOfKeys ? filledBytes : (rest.Length + blocks - 1) / blocks;
            end = cursor.End;
            count = 1;
            while (end < wanted && cursor.MoveNext() && cursor.End <= maxBytes)
            {
                end = cursor.End;
                count++;
            }
        }

        block = new CheckpointBlock(blockKey, rest[..end], count);
        firstKey = null;
        taken += end;
        recordCount -= count;
        return true;
    }

    private void Append(ReadOnlySpan<byte> records)
    {
        EnsureCapacity(records.Length);
        records.CopyTo(bytes.AsSpan(length));
        length += records.Length;
    }

    private void Append(in CheckpointRecord record)
    {
        EnsureCapacity(EncodedRecord.MaxLength(record));
        length += EncodedRecord.Write(bytes.AsSpan(length), record);
        recordCount++;
    }

    private void EnsureCapacity(int more)
    {
        if (bytes.Length - length < more)
        {
            var needed = checked(length + more);
            Array.Resize(ref bytes, (int)Math.Min(Array.MaxLength, Math.Max(2L * bytes.Length, needed)));
        }
    }
}
