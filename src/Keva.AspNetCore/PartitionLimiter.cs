using System.Diagnostics;
using System.Threading.RateLimiting;

namespace Keva.AspNetCore;

/// <summary>The limiter of one partition. It remembers that a window is used up, so that a flood does not reach the cluster.</summary>
internal sealed class PartitionLimiter(WindowCounters counters, string key) : RateLimiter
{
    // Nodes round a time to live up to whole seconds. So in a window's last second, the limiter asks again at short intervals.
    private static readonly TimeSpan Rounding = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(50);

    // A key expires up to this late. A client that obeys Retry-After must find a new window.
    private static readonly TimeSpan ExpiryDelay = TimeSpan.FromMilliseconds(100);

    private long usedAt = Stopwatch.GetTimestamp();
    private volatile FullWindow? full;

    /// <summary>The middleware drops a limiter that has been idle for some seconds.</summary>
    public override TimeSpan? IdleDuration => Stopwatch.GetElapsedTime(Volatile.Read(ref usedAt));

    public override RateLimiterStatistics? GetStatistics() => null;

    /// <summary>Counting needs the cluster. After this refusal, the middleware calls <see cref="AcquireAsyncCore"/>.</summary>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => Verdict.Uncounted;

    protected override async ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        var began = Stopwatch.GetTimestamp();
        Volatile.Write(ref usedAt, began);
        if (full is { } known && Stopwatch.GetElapsedTime(known.SeenAt) is var age
            && (age < RecheckInterval || age < known.Left - Rounding))
        {
            return Verdict.OverLimit(known.Left - age + ExpiryDelay);
        }

        if (await counters.CountAsync(key, permitCount, cancellationToken).ConfigureAwait(false) is { } verdict)
        {
            return verdict;
        }

        var left = await counters.ReadTimeLeftAsync(key, Stopwatch.GetElapsedTime(began), cancellationToken).ConfigureAwait(false);
        full = new FullWindow(Stopwatch.GetTimestamp(), left);
        return Verdict.OverLimit(left + ExpiryDelay);
    }

    private sealed record FullWindow(long SeenAt, TimeSpan Left);
}
