namespace Keva.Store;

/// <summary>
/// The records that expire, ordered by their deadline and then by their key. The index points to the records, so it needs no object and
/// no copy for each key. The entries lie in short sorted lists, called chunks, so that an insertion moves only a few of them.
/// </summary>
internal sealed class ExpiryIndex
{
    private const int MaxChunkEntries = 256;

    private static readonly Comparer<Entry> Order = Comparer<Entry>.Create(static (one, other) =>
        one.Deadline != other.Deadline
            ? one.Deadline.CompareTo(other.Deadline)
            : one.Record.KeySpan.SequenceCompareTo(other.Record.KeySpan));

    // No chunk is empty.
    private readonly List<List<Entry>> chunks = [];

    /// <summary>The earliest deadline, in milliseconds since 1970; null if the index is empty.</summary>
    public long? FirstDeadline => chunks.Count == 0 ? null : chunks[0][0].Deadline;

    /// <summary>Adds the record. If the index has a record with the same deadline and key, replaces that record.</summary>
    public void Put(long deadline, KeyValueRecord record)
    {
        var entry = new Entry(deadline, record);
        if (chunks.Count == 0)
        {
            chunks.Add([entry]);
            return;
        }

        var (number, position) = Find(entry);
        var chunk = chunks[number];
        if (position >= 0)
        {
            chunk[position] = entry;
            return;
        }

        chunk.Insert(~position, entry);
        if (chunk.Count == MaxChunkEntries)
        {
            const int Half = MaxChunkEntries / 2;
            chunks.Insert(number + 1, chunk[Half..]);
            chunks[number] = chunk[..Half];
        }
    }

    public void Remove(long deadline, KeyValueRecord record)
    {
        var (number, position) = chunks.Count == 0 ? (0, -1) : Find(new Entry(deadline, record));
        StoreInvariant.Check(position >= 0, "the index of expiry has every record that expires");
        var chunk = chunks[number];
        chunk.RemoveAt(position);
        if (chunk.Count == 0)
        {
            chunks.RemoveAt(number);
        }
        else if (chunk.Count < chunk.Capacity / 4)
        {
            chunk.TrimExcess();
        }
    }

    /// <summary>The records whose deadline is at or before <paramref name="time"/>, in order.</summary>
    public IEnumerable<KeyValueRecord> ExpiredAt(long time) =>
        chunks.SelectMany(chunk => chunk).TakeWhile(entry => entry.Deadline <= time).Select(entry => entry.Record);

    /// <returns>The chunk to which the entry belongs, and the result of a binary search in that chunk.</returns>
    private (int Chunk, int Position) Find(Entry entry)
    {
        var low = 0;
        var high = chunks.Count - 1;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Order.Compare(entry, chunks[middle][^1]) > 0 ? (middle + 1, high) : (low, middle);
        }

        return (low, chunks[low].BinarySearch(entry, Order));
    }

    private readonly record struct Entry(long Deadline, KeyValueRecord Record);
}
