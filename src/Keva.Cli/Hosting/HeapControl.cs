namespace Keva.Cli.Hosting;

/// <summary>What <see cref="HeapControl"/> asks of the garbage collector.</summary>
internal enum HeapAction
{
    None,

    /// <summary>Collect all generations while the node keeps running.</summary>
    CollectInBackground,

    /// <summary>Stop the node for a moment, compact the heap, and return all free memory to the system.</summary>
    Compact,
}

/// <summary>
/// Makes the memory of a standalone node follow its data. Left alone, the runtime collects old garbage only when the heap has about
/// doubled, and never on an idle node. A node inside an application forces no collection.
/// </summary>
internal sealed class HeapControl
{
    private const long MaxGarbageBytes = 96 << 20;
    private const long MinGarbageBytes = 8 << 20;

    // A large node collects when its garbage has reached this fraction of its data.
    private const int GarbageDivisor = 8;

    // Compacting stops the node for about a millisecond per megabyte of the heap.
    private const long MaxCompactedBytes = 96 << 20;

    // A node that allocates more than this between two ticks is busy.
    private const long BusyAllocationBytes = 2 << 20;

    private const int IdleTicksBeforeCompacting = 5;

    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    // Collections this far apart cost next to nothing. So only a node that makes garbage quickly holds much of it.
    private static readonly TimeSpan CheapInterval = TimeSpan.FromSeconds(10);

    // The least by which the heap has exceeded the data since the last collection began. Anything above that is probably garbage.
    private long minExcess = long.MaxValue;
    private long allocatedBefore;
    private int idleTicks;
    private bool hasCollected;
    private TimeSpan sinceCollection;

    private TimeSpan Interval => idleTicks == 0 ? BusyInterval : IdleInterval;

    /// <summary>Call this once, when the node has started. The task ends when the node stops.</summary>
    /// <param name="heldBytes">Returns the size of the node's data and of its log.</param>
    public static async Task RunAsync(Func<long> heldBytes, TimeProvider clock, CancellationToken stopping)
    {
        var control = new HeapControl();
        var young = new YoungGeneration();
        using var timer = new PeriodicTimer(IdleInterval, clock);
        await using var registration = stopping.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            var (held, allocated) = (heldBytes(), GC.GetTotalAllocatedBytes());
            if (young.Tick(timer.Period, GC.CollectionCount(0), held, allocated))
            {
                GC.Collect(0);
            }

            switch (control.Tick(GC.GetTotalMemory(forceFullCollection: false), held, allocated))
            {
                case HeapAction.CollectInBackground: CollectInBackground(); break;
                case HeapAction.Compact: StartupMemory.Release(compacts: true); break;
            }

            timer.Period = control.Interval;
        }
    }

    public static void CollectInBackground() => GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);

    /// <param name="heap">The size of all objects, including garbage.</param>
    /// <param name="held">The size of the node's data and of its log.</param>
    /// <param name="allocated">How many bytes the process has ever allocated.</param>
    public HeapAction Tick(long heap, long held, long allocated)
    {
        sinceCollection += Interval;
        idleTicks = allocated - allocatedBefore > BusyAllocationBytes ? 0 : idleTicks + 1;
        allocatedBefore = allocated;
        var excess = heap - held;
        minExcess = Math.Min(minExcess, excess);
        var isCheap = idleTicks > 1 || sinceCollection >= CheapInterval;
        if (excess - minExcess > Math.Max(isCheap ? MinGarbageBytes : MaxGarbageBytes, held / GarbageDivisor))
        {
            minExcess = excess;
            sinceCollection = TimeSpan.Zero;
            hasCollected = true;
            idleTicks = Math.Min(idleTicks, 1);
            return HeapAction.CollectInBackground;
        }

        if (hasCollected && idleTicks >= IdleTicksBeforeCompacting && heap <= MaxCompactedBytes)
        {
            hasCollected = false;
            return HeapAction.Compact;
        }

        return HeapAction.None;
    }
}
