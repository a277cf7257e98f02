namespace Keva.Node.Http.Dashboard;

/// <summary>
/// Captures the node's state in a <see cref="DashboardSample"/> every second, and shares this sample between all viewers of the
/// dashboard. While there is no viewer, it takes no samples and runs no timer.
/// </summary>
/// <param name="openSource">Opens the source of the samples. Called when the first viewer connects.</param>
/// <param name="clock">Times the one-second interval between samples.</param>
internal sealed class DashboardFeed(Func<IDashboardSource> openSource, TimeProvider clock)
{
    public const int MaxViewers = 64;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private int viewers;
    private DashboardSampler? sampler;

    /// <summary>Adds a viewer. Returns null if there are <see cref="MaxViewers"/> already.</summary>
    public DashboardSubscription? TrySubscribe()
    {
        lock (gate)
        {
            if (viewers == MaxViewers)
            {
                return null;
            }

            viewers++;
            sampler ??= new DashboardSampler(openSource, clock);
            return new DashboardSubscription(sampler, Unsubscribe);
        }
    }

    private void Unsubscribe()
    {
        lock (gate)
        {
            if (--viewers == 0)
            {
                sampler!.Stop();
                sampler = null;
            }
        }
    }
}

/// <summary>One viewer's subscription to the feed. Dispose it to unsubscribe. Only one thread at a time may use it.</summary>
internal sealed class DashboardSubscription : IDisposable
{
    private readonly DashboardSampler sampler;
    private readonly Action unsubscribe;
    private long seen;
    private bool isDisposed;

    public DashboardSubscription(DashboardSampler sampler, Action unsubscribe)
    {
        this.sampler = sampler;
        this.unsubscribe = unsubscribe;
    }

    /// <summary>
    /// Waits for a sample that this viewer has not seen yet, and returns the latest one. A slow viewer misses some samples.
    /// </summary>
    public async Task<DashboardSample> NextAsync(CancellationToken cancellation)
    {
        (var sample, seen) = await sampler.NextAsync(seen, cancellation);
        return sample;
    }

    public void Dispose()
    {
        if (!isDisposed)
        {
            isDisposed = true;
            unsubscribe();
        }
    }
}
