namespace Keva.Node.Fronts.Http.Dashboard;

/// <summary>
/// Captures the node's state in a <see cref="DashboardPicture"/> every second, and shares this picture between all viewers of the
/// dashboard. While there is no viewer, it takes no pictures and runs no timer.
/// </summary>
/// <param name="openSource">Opens the source of the pictures. Called when the first viewer connects.</param>
/// <param name="clock">Times the one-second interval between pictures.</param>
internal sealed class DashboardFeed(Func<IDashboardSource> openSource, TimeProvider clock)
{
    public const int MaxWatchers = 64;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private int watchers;
    private DashboardSession? session;

    /// <summary>Adds a viewer. Returns null if there are <see cref="MaxWatchers"/> already.</summary>
    public DashboardWatch? TryWatch()
    {
        lock (gate)
        {
            if (watchers == MaxWatchers)
            {
                return null;
            }

            watchers++;
            session ??= new DashboardSession(openSource, clock);
            return new DashboardWatch(session, Leave);
        }
    }

    private void Leave()
    {
        lock (gate)
        {
            if (--watchers == 0)
            {
                session!.Stop();
                session = null;
            }
        }
    }
}

/// <summary>One viewer's subscription to the feed. Dispose it to unsubscribe. Only one thread at a time may use it.</summary>
internal sealed class DashboardWatch : IDisposable
{
    private readonly DashboardSession session;
    private readonly Action leave;
    private long seen;
    private bool isDisposed;

    public DashboardWatch(DashboardSession session, Action leave)
    {
        this.session = session;
        this.leave = leave;
    }

    /// <summary>
    /// Waits for a picture that this viewer has not seen yet, and returns the latest one. A slow viewer misses some pictures.
    /// </summary>
    public async Task<DashboardPicture> NextAsync(CancellationToken cancellation)
    {
        (var picture, seen) = await session.AfterAsync(seen, cancellation);
        return picture;
    }

    public void Dispose()
    {
        if (!isDisposed)
        {
            isDisposed = true;
            leave();
        }
    }
}
