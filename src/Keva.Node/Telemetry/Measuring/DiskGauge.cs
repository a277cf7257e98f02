using Keva.Node.Dispatch;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>
/// Knows how full the disk is, and never makes a caller wait for the disk. A dedicated thread queries the operating system. Until there is
/// a new answer, callers get the last one. The gauge does not use the thread pool, because on an idle node the gauge would be the only
/// thing that wakes the pool's threads.
/// </summary>
internal sealed class DiskGauge : IDisposable
{
    private readonly Func<DiskUsage?> query;
    private readonly TimeProvider clock;
    private readonly ThreadTimer thread;
    private volatile DiskUsage? latest;
    private long queriedAt;
    private int isQuerying;

    /// <param name="query">Asks the operating system. May take a long time.</param>
    /// <param name="clock">Monotonic time.</param>
    public DiskGauge(Func<DiskUsage?> query, TimeProvider clock)
    {
        this.query = query;
        this.clock = clock;
        thread = new ThreadTimer(Query, clock, "keva-disk");
    }

    /// <summary>The last answer; null before the first one.</summary>
    public DiskUsage? Latest => latest;

    /// <summary>How long the present query to the operating system has been waiting for its answer; zero if there is no query.</summary>
    public TimeSpan PendingFor =>
        Volatile.Read(ref isQuerying) == 1 ? clock.GetElapsedTime(Interlocked.Read(ref queriedAt)) : TimeSpan.Zero;

    /// <summary>Asks the operating system again, unless the last query is still waiting.</summary>
    public void Refresh()
    {
        if (Interlocked.CompareExchange(ref isQuerying, 1, 0) == 0)
        {
            Interlocked.Exchange(ref queriedAt, clock.GetTimestamp());
            thread.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => thread.Dispose();

    private void Query()
    {
        latest = query() ?? latest;
        Volatile.Write(ref isQuerying, 0);
    }
}
