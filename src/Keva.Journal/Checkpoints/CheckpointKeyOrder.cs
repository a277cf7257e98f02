namespace Keva.Journal.Checkpoints;

/// <summary>
/// Sorts changes by key. With sorted changes, the writer visits each page of the checkpoint file only once. With unsorted changes, the
/// writer would return to pages that the cache has already evicted, and would have to read them again.
/// </summary>
internal static class CheckpointKeyOrder
{
    /// <summary>
    /// Returns the positions of the changes in the order of their keys. Changes of the same key keep their order.
    /// Returns null if the changes are already sorted.
    /// </summary>
    public static int[]? SortedIndexes(ReadOnlySpan<CheckpointChange> changes)
    {
        var ordered = true;
        for (var i = 1; i < changes.Length && ordered; i++)
        {
            ordered = changes[i - 1].Key.Span.SequenceCompareTo(changes[i].Key.Span) <= 0;
        }

        if (ordered)
        {
            return null;
        }

        var keys = new ReadOnlyMemory<byte>[changes.Length];
        var order = new int[changes.Length];
        for (var i = 0; i < order.Length; i++)
        {
            keys[i] = changes[i].Key;
            order[i] = i;
        }

        Array.Sort(order, (left, right) =>
        {
            var comparison = keys[left].Span.SequenceCompareTo(keys[right].Span);
            return comparison != 0 ? comparison : left.CompareTo(right);
        });
        return order;
    }
}
