using System.Globalization;
using Keva.Client;
using Keva.Extensions;
using Microsoft.Extensions.Logging;

namespace Keva.AspNetCore;

/// <summary>
/// The counters of one policy in the cluster. A window is one counter with a time to live. So the instances' clocks do not matter, and the
/// counter can be in any Raft group.
/// </summary>
internal sealed partial class WindowCounters
{
    private const int MaxPartitionBytes = 128;

    private readonly KevaClient client;
    private readonly KevaRateLimiterOptions options;
    private readonly ClusterCircuitBreaker breaker;
    private readonly PartitionBudget budget;
    private readonly ILogger logger;
    private readonly string prefix;
    private readonly WarningThrottle warnings = new();

    public WindowCounters(KevaClient client, string policy, KevaRateLimiterOptions options, ILogger logger)
    {
        this.client = client.WithTimeout(options.Timeout);
        this.options = options;
        this.logger = logger;
        budget = new PartitionBudget(options.MaxPartitions, options.Window, TimeProvider.System);
        prefix = $"{options.KeyPrefix}{Uri.EscapeDataString(policy)}/";
        client.DeclareRight($"write:{prefix}*");
        breaker = new ClusterCircuitBreaker($"the counters in {prefix}", () => this.client.GetAsync(prefix), TimeProvider.System, logger);
    }

    public string KeyOf(string? partition) => string.IsNullOrEmpty(partition) ? prefix : prefix + SafeName.Of(partition, MaxPartitionBytes);

    /// <summary>Counts a request. Returns null if the request exceeds the limit.</summary>
    public async ValueTask<Verdict?> CountAsync(string key, int permits, CancellationToken cancellation)
    {
        if (!budget.TryUse(key))
        {
            return LeaveUncounted($"They come from more partitions than {nameof(options.MaxPartitions)} allows.");
        }

        try
        {
            var count = await breaker.CallAsync(() => client.IncrementAsync(key, permits, options.Window, cancellation))
                .ConfigureAwait(false);
            return count <= options.PermitLimit ? Verdict.Admitted : null;
        }
        catch (KevaException exception)
        {
            return LeaveUncounted(exception.Message);
        }
    }

    /// <summary>Returns how long the counter stays at its limit; zero if a new window has begun, or if the cluster does not tell.</summary>
    /// <param name="waited">How much of its timeout the request has used.</param>
    public async ValueTask<TimeSpan> ReadTimeLeftAsync(string key, TimeSpan waited, CancellationToken cancellation)
    {
        if (waited >= options.Timeout)
        {
            return TimeSpan.Zero;
        }

        try
        {
            var range = new KevaRange { Prefix = key, Limit = 1, WithValues = true };
            var page = await client.WithTimeout(options.Timeout - waited).ListPageAsync(range, cancellation).ConfigureAwait(false);
            return page.Keys is [{ TimeToLive: { } left } counter] && counter.Key == key && IsAtLimit(counter) ? left : TimeSpan.Zero;
        }
        catch (KevaException)
        {
            return TimeSpan.Zero;
        }
    }

    private Verdict LeaveUncounted(string reason)
    {
        if (warnings.TryWarn())
        {
            LogUncounted(prefix, options.FailOpen ? "admits" : "rejects", reason);
        }

        return options.FailOpen ? Verdict.Admitted : Verdict.Uncounted;
    }

    private bool IsAtLimit(KevaKey counter) =>
        long.TryParse(counter.Value.Span, CultureInfo.InvariantCulture, out var count) && count >= options.PermitLimit;

    [LoggerMessage(74, LogLevel.Warning, "The rate limiter cannot count requests in {Prefix}, so it {Action} them: {Reason}")]
    private partial void LogUncounted(string prefix, string action, string reason);
}
