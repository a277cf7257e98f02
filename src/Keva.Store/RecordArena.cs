namespace Keva.Store;

/// <summary>
/// The memory of a state's records. The records are stored back to back in large arrays called segments. A record never changes, so any
/// thread may read it. The garbage collector keeps a segment as long as somebody refers to one of its records.
/// </summary>
/// <remarks>
/// If each record were an object of its own, every write would store a reference to a young object in an old leaf of the tree. Each
/// collection of the young generation would then have to scan all these leaves. With a million keys, that scanning took a third of the time
/// of a write, in pauses of 70 ms. Segments avoid that cost, because such large arrays belong to the oldest generation from the start. The
/// drawback is that this class has to reclaim the memory of replaced records itself: it moves the remaining records out of the emptiest
/// segment. This is the cleaner of a log-structured memory (Rumble, Kejriwal and Ousterhout, "Log-structured Memory for DRAM-based
/// Storage", FAST 2014).
/// </remarks>
internal sealed class RecordArena
{
    /// <summary>
    /// This size exceeds 85,000 bytes. The garbage collector puts an array of that size into the oldest generation at once and does not
    /// move it.
    /// </summary>
    public const int MaxSegmentBytes = 256 * 1024;

    private const int MinSegmentBytes = 4 * 1024;

    // A new segment has this fraction of the size of all records, so that a node with many small states wastes little memory.
    private const int SegmentsOfSmallState = 8;

    // A record above this fraction of a new segment gets an array of its own. If such a record did not fit at the end of a segment, too
    // much of the segment could stay unused.
    private const int MinRecordsPerSegment = 8;

    // One search through all segments chooses this share of them for cleaning. So the search costs each cleaned segment the same time,
    // however large the state is.
    private const int SegmentsPerChoice = 16;

    private readonly Dictionary<byte[], Segment> segments = new(ReferenceEqualityComparer.Instance);

    // The segments to clean next, the emptiest first.
    private readonly LinkedList<Segment> toClean = [];
    private Segment? current;
    private long capacity;
    private long usedBytes;

    // The size of all live records, including those with an array of their own.
    private long recordBytes;

    /// <summary>The total size of all segments, in bytes.</summary>
    public long Capacity => capacity;

    /// <summary>
    /// Whether it is time to call <see cref="Clean"/>. That is so if the unused bytes in all segments exceed the sum of two sizes: a
    /// quarter of the live records in segments, and two segments. The two extra segments allow for the segment that is being filled.
    /// </summary>
    public bool IsSparse => current is not null && capacity - usedBytes > (usedBytes / 4) + (2 * current.Bytes.Length);

    public int SegmentCount => segments.Count;

    private int NewSegmentBytes => (int)Math.Clamp(recordBytes / SegmentsOfSmallState, MinSegmentBytes, MaxSegmentBytes);

    /// <summary>Copies a record out of a buffer that belongs to the caller.</summary>
    public KeyValueRecord Add(RecordView view) => Reserve(view).Write(view);

    /// <inheritdoc cref="KeyValueRecord.Borrow"/>
    public KeyValueRecord Borrow(RecordView rest, ReadOnlyMemory<byte> value)
    {
        var record = KeyValueRecord.Borrow(rest, value);
        recordBytes += record.Size;
        return record;
    }

    /// <summary>Reserves memory for a record. Any thread may then write the record into that memory.</summary>
    public KeyValueRecord Reserve(RecordView view)
    {
        var size = KeyValueRecord.SizeOf(view);
        recordBytes += size;
        if (size > NewSegmentBytes / MinRecordsPerSegment)
        {
            return KeyValueRecord.At(GC.AllocateUninitializedArray<byte>(size), 0);
        }

        var at = Allocate(size);
        return KeyValueRecord.At(current!.Bytes, at);
    }

    /// <summary>Call this for each record that the state no longer contains. The bytes of the record stay as they are.</summary>
    public void Release(KeyValueRecord record)
    {
        var size = record.Size;
        recordBytes -= size;
        if (segments.TryGetValue(record.Memory, out var segment))
        {
            record.MarkReleased();
            Free(segment, size);
        }
    }

    /// <summary>Moves the records that are still in use from one of the emptiest segments to the segment that is being filled.</summary>
    /// <param name="records">All records that are in use.</param>
    /// <param name="lifetimes">The index that points to the records that expire; null if there is none.</param>
    public void Clean(KeyValueMap records, LifetimeIndex? lifetimes = null)
    {
        var emptiest = NextToClean();
        if (emptiest is null)
        {
            return;
        }

        for (var at = 0; at < emptiest.End;)
        {
            var record = KeyValueRecord.At(emptiest.Bytes, at);
            var size = record.Size;
            at += size;
            if (!record.IsReleased)
            {
                var slot = records.Locate(record.KeySpan);
                StoreInvariant.Check(slot.Record.IsSameLocation(record), "a replaced record is released");
                var place = Allocate(size);
                var moved = record.CopyTo(current!.Bytes, place);
                records.Put(slot, moved);
                lifetimes?.OnMoved(moved);
                Free(emptiest, size);
            }
        }

        StoreInvariant.Check(!segments.ContainsKey(emptiest.Bytes), "a cleaned segment holds no record that is in use");
    }

    private void Free(Segment segment, int size)
    {
        segment.UsedBytes -= size;
        usedBytes -= size;
        if (segment.UsedBytes == 0 && segment != current)
        {
            RemoveSegment(segment);
        }
    }

    private int Allocate(int size)
    {
        if (current is null || current.Bytes.Length - current.End < size)
        {
            var length = Math.Max(size, NewSegmentBytes);
            var full = current;
            current = new Segment(GC.AllocateUninitializedArray<byte>(length));
            segments.Add(current.Bytes, current);
            capacity += length;
            if (full is { UsedBytes: 0 })
            {
                RemoveSegment(full);
            }
        }

        var at = current.End;
        current.End += size;
        current.UsedBytes += size;
        usedBytes += size;
        return at;
    }

    private Segment? NextToClean()
    {
        if (toClean.Count == 0)
        {
            var emptiestFirst = segments.Values.Where(segment => segment != current).OrderByDescending(segment => segment.IdleBytes);
            foreach (var segment in emptiestFirst.Take(1 + (segments.Count / SegmentsPerChoice)))
            {
                segment.QueueNode = toClean.AddLast(segment);
            }
        }

        return toClean.First?.Value;
    }

    private void RemoveSegment(Segment segment)
    {
        segments.Remove(segment.Bytes);
        if (segment.QueueNode is { } place)
        {
            toClean.Remove(place);
        }

        capacity -= segment.Bytes.Length;
    }

    private sealed class Segment(byte[] bytes)
    {
        public byte[] Bytes { get; } = bytes;

        /// <summary>Where the next record goes.</summary>
        public int End { get; set; }

        /// <summary>The total size of the records in this segment that are still in use.</summary>
        public int UsedBytes { get; set; }

        /// <summary>Null unless the segment has been chosen for cleaning.</summary>
        public LinkedListNode<Segment>? QueueNode { get; set; }

        public int IdleBytes => Bytes.Length - UsedBytes;
    }
}
