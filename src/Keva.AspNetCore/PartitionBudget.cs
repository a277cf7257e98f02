namespace Keva.AspNetCore;

/// <summary>
/// Limits how many partitions one instance counts within a window. Callers may choose their partition, and each partition is a key. Without
/// a limit, callers could fill the store for all applications. Any thread may use this class.
/// </summary>
internal sealed class PartitionBudget(int maxPartitions, TimeSpan window, TimeProvider clock)
{
    private readonly Lock gate = new();

    // Hash codes keep the memory small. Callers cannot predict them, and a rare collision only admits one more key.
    private readonly HashSet<int> known = [];
    private readonly Queue<(int Hash, long AddedAt)> oldestFirst = new();

    /// <summary>Returns false if the key is new, and the budget is used up.</summary>
    public bool TryUse(string key)
    {
        var hash = StringComparer.Ordinal.GetHashCode(key);
        lock (gate)
        {
            while (oldestFirst.TryPeek(out var oldest) && clock.GetElapsedTime(oldest.AddedAt) >= window)
            {
                known.Remove(oldestFirst.Dequeue().Hash);
            }

            if (known.Count < maxPartitions && known.Add(hash))
            {
                oldestFirst.Enqueue((hash, clock.GetTimestamp()));
            }

            return known.Contains(hash);
        }
    }
}
