namespace Keva.Cli.Hosting;

/// <summary>
/// Collects the garbage of an idle node. Heartbeats allocate about 20 MB a minute. The runtime lets garbage pile up to a limit that depends
/// on the processor's cache, so an idle node would hold tens of megabytes that it does not need.
/// </summary>
/// <param name="countCollections">Returns how many garbage collections the process has had.</param>
/// <param name="collect">Collects the youngest generation.</param>
internal sealed class IdleGarbageCollection(Func<int> countCollections, Action collect)
{
    // A collection takes less than a millisecond, so this interval costs almost no processor time.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);

    private int collections = countCollections();

    /// <summary>Call this once, when the node has started. The task ends when the node stops.</summary>
    public static async Task CollectAsync(TimeProvider clock, CancellationToken stopping)
    {
        var garbage = new IdleGarbageCollection(() => GC.CollectionCount(0), () => GC.Collect(0));
        using var timer = new PeriodicTimer(Interval, clock);
        await using var registration = stopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            garbage.OnTick();
        }
    }

    /// <summary>Collects unless the runtime has collected since the last tick. So a busy node gets no additional pauses.</summary>
    public void OnTick()
    {
        if (countCollections() == collections)
        {
            collect();
        }

        collections = countCollections();
    }
}
