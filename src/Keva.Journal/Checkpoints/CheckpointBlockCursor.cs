namespace Keva.Journal.Checkpoints;

/// <summary>
/// Reads the keys in a block one by one. The input may be malformed: the cursor stops at the first byte that does not fit the format of a
/// block.
/// </summary>
internal ref struct CheckpointBlockCursor(ReadOnlySpan<byte> firstKey, ReadOnlySpan<byte> records)
{
    private readonly ReadOnlySpan<byte> records = records;

    /// <summary>
    /// The key of the current record. Before the first record is read, this is the block's lower bound (its "first key").
    /// </summary>
    public ReadOnlySpan<byte> Key { get; private set; } = firstKey;

    /// <summary>Where the current record begins. After the last record, this is the end of the block.</summary>
    public int Start { get; private set; }

    public int End { get; private set; }

    /// <summary>How many records the cursor has read.</summary>
    public int Count { get; private set; }

    /// <summary>Whether the cursor found something that is not a record, or a key in the wrong order.</summary>
    public bool IsMalformed { get; private set; }

    /// <summary>Moves to the next record. Returns false if there is none.</summary>
    public bool MoveNext()
    {
        Start = End;
        if (Start == records.Length || IsMalformed)
        {
            return false;
        }

        if (!EncodedRecord.TryReadKey(records, Start, out var key, out var end) || !IsInOrder(key))
        {
            IsMalformed = true;
            return false;
        }

        Key = key;
        End = end;
        Count++;
        return true;
    }

    private readonly bool IsInOrder(ReadOnlySpan<byte> next)
    {
        var order = Key.SequenceCompareTo(next);
        return order < 0 || (order == 0 && Count == 0);
    }
}
