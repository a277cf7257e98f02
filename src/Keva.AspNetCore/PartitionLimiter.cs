using System.Diagnostics;
using System.Threading.RateLimiting;

namespace Keva.AspNetCore;

/// <summary>The limiter of one partition. It remembers that a window is used up, so that a flood does not reach the cluster.</summary>
internal sealed class PartitionLimiter(WindowCounters counters, UInt128 partition) : RateLimiter
{
    // Nodes round a time to live up to whole seconds. So in a window's last second, the limiter asks again at short intervals.
    private static readonly TimeSpan Rounding = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecheckInterval = TimeSpan.FromMilliseconds(50);

    private long usedAt = Stopwatch.GetTimestamp();
    private volatile FullWindow? full;

    /// <summary>The middleware drops a limiter that has been idle for some seconds.</summary>
    public override TimeSpan? IdleDuration => Stopwatch.GetElapsedTime(Volatile.Read(ref usedAt));

    public override RateLimiterStatistics? GetStatistics() => null;

    /// <summary>Counting needs the cluster. After this refusal, the middleware calls <see cref="AcquireAsyncCore"/>.</summary>
    protected override RateLimitLease AttemptAcquireCore(int permitCount) => Verdict.Uncounted;

    protected override async ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        Volatile.Write(ref usedAt, Stopwatch.GetTimestamp());
        if (full is { } known && Stopwatch.GetElapsedTime(known.SeenAt) is var age
            && (age < RecheckInterval || age < known.Left - Rounding))
        {
            return Verdict.OverLimit(known.Left - age);
        }

        var verdict = await counters.CountAsync(partition, permitCount, cancellationToken).ConfigureAwait(false);
        if (verdict.WindowLeft is { } left)
        {
            full = new FullWindow(Stopwatch.GetTimestamp(), left);
        }

        return verdict;
    }

    private sealed record FullWindow(long SeenAt, TimeSpan Left);
}
