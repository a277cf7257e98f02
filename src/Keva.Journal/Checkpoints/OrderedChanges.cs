namespace Keva.Journal.Checkpoints;

/// <summary>Changes in the order of their keys. Changes of the same key keep their order, and the last one counts.</summary>
internal readonly ref struct OrderedChanges
{
    private readonly ReadOnlySpan<CheckpointChange> changes;
    private readonly int[]? order;

    public OrderedChanges(ReadOnlySpan<CheckpointChange> changes)
        : this(changes, CheckpointKeyOrder.SortedIndexes(changes), changes.Length)
    {
    }

    private OrderedChanges(ReadOnlySpan<CheckpointChange> changes, int[]? order, int count)
    {
        this.changes = changes;
        this.order = order;
        Count = count;
    }

    public int Count { get; }

    public ref readonly CheckpointChange this[int position] => ref changes[order is null ? position : order[position]];

    /// <summary>
    /// Returns a prefix of this list. The prefix ends as soon as the sizes of the keys and values from <paramref name="start"/> on add up
    /// to at least <paramref name="bytes"/>.
    /// </summary>
    public OrderedChanges Limit(int start, long bytes)
    {
        var end = start;
        for (var sum = 0L; end < Count && sum < bytes; end++)
        {
            ref readonly var change = ref this[end];
            sum += change.Key.Length + (change.Record?.Value.Length ?? 0);
        }

        return new OrderedChanges(changes, order, end);
    }

    /// <summary>
    /// Returns the position of the first change, from <paramref name="start"/> on, whose key is not below <paramref name="key"/>.
    /// </summary>
    public int Find(int start, ReadOnlySpan<byte> key)
    {
        var position = start;
        while (position < Count && this[position].Key.Span.SequenceCompareTo(key) < 0)
        {
            position++;
        }

        return position;
    }

    public bool IsLastOfItsKey(int position) =>
        position + 1 == Count || !this[position].Key.Span.SequenceEqual(this[position + 1].Key.Span);
}
