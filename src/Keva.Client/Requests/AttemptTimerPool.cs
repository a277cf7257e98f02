using System.Collections.Concurrent;

namespace Keva.Client.Requests;

/// <summary>
/// Provides the timers that cancel an attempt at a request when the attempt takes too long. There may be ten thousand requests per second,
/// so timers that did not fire are reused.
/// </summary>
internal sealed class AttemptTimerPool(TimeProvider clock)
{
    private readonly ConcurrentQueue<CancellationTokenSource> idle = new();

    public CancellationTokenSource Rent(TimeSpan timeout)
    {
        var timer = idle.TryDequeue(out var used) ? used : new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock);
        timer.CancelAfter(timeout);
        return timer;
    }

    public void Return(CancellationTokenSource timer)
    {
        if (timer.TryReset())
        {
            idle.Enqueue(timer);
        }
        else
        {
            timer.Dispose();
        }
    }
}
