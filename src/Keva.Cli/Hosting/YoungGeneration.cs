namespace Keva.Cli.Hosting;

/// <summary>
/// Sizes the youngest generation by the node's data. The runtime sizes it by the processor's cache, so a small and quiet node would hold
/// tens of megabytes of garbage. A busy node fills that size within a second, and gets no additional pauses.
/// </summary>
internal sealed class YoungGeneration
{
    private const long MinBytes = 2 << 20;
    private const int DataDivisor = 16;

    // A collection takes about a millisecond.
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private int knownCollections;
    private long allocatedAtCollection;
    private TimeSpan sinceCollection;

    /// <summary>Returns whether the caller must collect the youngest generation now.</summary>
    /// <param name="elapsed">The time since the last call.</param>
    /// <param name="collections">How many collections the process has had.</param>
    /// <param name="held">The size of the node's data and of its log.</param>
    /// <param name="allocated">How many bytes the process has ever allocated.</param>
    public bool Tick(TimeSpan elapsed, int collections, long held, long allocated)
    {
        sinceCollection += elapsed;
        var hasCollected = collections != knownCollections;
        var isDue = !hasCollected && sinceCollection >= MinInterval
            && allocated - allocatedAtCollection >= Math.Max(MinBytes, held / DataDivisor);
        if (hasCollected || isDue)
        {
            knownCollections = isDue ? collections + 1 : collections;
            allocatedAtCollection = allocated;
            sinceCollection = TimeSpan.Zero;
        }

        return isDue;
    }
}
