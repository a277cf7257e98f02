using System.Globalization;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;

namespace Keva.AspNetCore;

/// <summary>Gives each partition a limiter, and answers the rejected requests.</summary>
internal sealed class SharedLimitPolicy(WindowCounters counters, KevaRateLimiterOptions options, RateLimiterOptions middleware)
    : IRateLimiterPolicy<UInt128>
{
    public Func<OnRejectedContext, CancellationToken, ValueTask>? OnRejected => RejectAsync;

    public RateLimitPartition<UInt128> GetPartition(HttpContext httpContext) => RateLimitPartition.Get(
        WindowCounters.PartitionOf(options.PartitionBy?.Invoke(httpContext)), partition => new PartitionLimiter(counters, partition));

    private ValueTask RejectAsync(OnRejectedContext context, CancellationToken cancellation)
    {
        if (context.Lease is Verdict verdict)
        {
            var response = context.HttpContext.Response;
            response.StatusCode = verdict.Status;
            response.Headers.RetryAfter = Math.Ceiling(verdict.RetryAfter.TotalSeconds).ToString(CultureInfo.InvariantCulture);
        }

        // The middleware skips the application's own handler if a policy has one.
        return middleware.OnRejected?.Invoke(context, cancellation) ?? ValueTask.CompletedTask;
    }
}
