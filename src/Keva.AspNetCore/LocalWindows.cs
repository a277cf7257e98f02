namespace Keva.AspNetCore;

/// <summary>
/// Counts the requests that one instance has admitted, in a window for each partition. These counts decide if the cluster cannot count.
/// Any thread may use this class.
/// </summary>
/// <remarks>
/// Callers may choose their partition, and each partition is a key. So only <see cref="KevaRateLimiterOptions.MaxPartitions"/> partitions
/// get a key, or callers could fill the store for all applications. As many further partitions get only a window here. Beyond that, each
/// new partition displaces the oldest window that has no key.
/// </remarks>
internal sealed class LocalWindows(KevaRateLimiterOptions options, TimeProvider clock)
{
    private readonly Lock gate = new();
    private readonly Dictionary<UInt128, Window> windows = [];

    // Both queues have the oldest window first.
    private readonly Queue<Window> withKey = new();
    private readonly Queue<Window> withoutKey = new();

    /// <summary>Whether the partition may have a counter in the cluster.</summary>
    public bool MayHaveKey(UInt128 partition)
    {
        lock (gate)
        {
            return WindowOf(partition).HasKey;
        }
    }

    /// <summary>Notes permits that the cluster has granted, so that an outage does not grant them again.</summary>
    public void Add(UInt128 partition, int permits)
    {
        lock (gate)
        {
            WindowOf(partition).Used += permits;
        }
    }

    /// <summary>Takes permits without the cluster.</summary>
    /// <param name="timeLeft">How long the partition's window lasts.</param>
    public bool TryTake(UInt128 partition, int permits, out TimeSpan timeLeft)
    {
        lock (gate)
        {
            var window = WindowOf(partition);
            timeLeft = options.Window - clock.GetElapsedTime(window.BeganAt);
            if (window.Used + permits > options.PermitLimit)
            {
                return false;
            }

            window.Used += permits;
            return true;
        }
    }

    private Window WindowOf(UInt128 partition)
    {
        RemoveEnded(withKey);
        RemoveEnded(withoutKey);
        if (windows.TryGetValue(partition, out var window))
        {
            return window;
        }

        window = new Window(partition, clock.GetTimestamp(), HasKey: withKey.Count < options.MaxPartitions);
        var queue = window.HasKey ? withKey : withoutKey;
        if (queue.Count == options.MaxPartitions)
        {
            windows.Remove(queue.Dequeue().Partition);
        }

        queue.Enqueue(window);
        windows.Add(partition, window);
        return window;
    }

    private void RemoveEnded(Queue<Window> queue)
    {
        while (queue.TryPeek(out var oldest) && clock.GetElapsedTime(oldest.BeganAt) >= options.Window)
        {
            windows.Remove(queue.Dequeue().Partition);
        }
    }

    private sealed record Window(UInt128 Partition, long BeganAt, bool HasKey)
    {
        public long Used { get; set; }
    }
}
