using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Keva.Client;
using Keva.Extensions;
using Microsoft.Extensions.Logging;

namespace Keva.AspNetCore;

/// <summary>
/// The counters of one policy in the cluster. A window is one counter with a time to live. So the instances' clocks do not matter, and the
/// counter can be in any Raft group. If the cluster cannot count a request, the instance counts it.
/// </summary>
internal sealed partial class WindowCounters
{
    private readonly KevaClient client;
    private readonly KevaRateLimiterOptions options;
    private readonly ClusterCircuitBreaker breaker;
    private readonly LocalWindows local;
    private readonly ILogger logger;
    private readonly string prefix;
    private readonly WarningThrottle warnings = new();

    public WindowCounters(KevaClient client, string policy, KevaRateLimiterOptions options, ILogger logger)
    {
        this.client = client.WithTimeout(options.Timeout);
        this.options = options;
        this.logger = logger;
        local = new LocalWindows(options, TimeProvider.System);
        prefix = $"{options.KeyPrefix}{Uri.EscapeDataString(policy)}/";
        client.DeclareRight($"write:{prefix}*");
        breaker = new ClusterCircuitBreaker($"the counters in {prefix}", () => this.client.GetAsync(prefix), TimeProvider.System, logger);
    }

    /// <summary>A partition's name may be a secret, such as an API key, so only its hash goes further. No name gives zero.</summary>
    public static UInt128 PartitionOf(string? name) =>
        string.IsNullOrEmpty(name) ? UInt128.Zero : BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(name)));

    public async ValueTask<Verdict> CountAsync(UInt128 partition, int permits, CancellationToken cancellation)
    {
        if (!local.MayHaveKey(partition))
        {
            return CountLocally(partition, permits, $"They come from more partitions than {nameof(options.MaxPartitions)} allows.");
        }

        var began = Stopwatch.GetTimestamp();
        var key = KeyOf(partition);
        long count;
        try
        {
            count = await breaker.CallAsync(() => client.IncrementAsync(key, permits, options.Window, cancellation)).ConfigureAwait(false);
        }
        catch (KevaException exception)
        {
            return CountLocally(partition, permits, exception.Message);
        }

        if (count > options.PermitLimit)
        {
            return Verdict.OverLimit(await ReadTimeLeftAsync(key, Stopwatch.GetElapsedTime(began), cancellation).ConfigureAwait(false));
        }

        local.Add(partition, permits);
        return Verdict.Admitted;
    }

    private string KeyOf(UInt128 partition) =>
        partition == UInt128.Zero ? prefix : prefix + partition.ToString("x32", CultureInfo.InvariantCulture);

    /// <summary>Returns how long the counter stays at its limit; zero if a new window has begun, or if the cluster does not tell.</summary>
    /// <param name="waited">How much of its timeout the request has used.</param>
    private async ValueTask<TimeSpan> ReadTimeLeftAsync(string key, TimeSpan waited, CancellationToken cancellation)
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

    private Verdict CountLocally(UInt128 partition, int permits, string reason)
    {
        if (warnings.TryWarn())
        {
            LogUncounted(prefix, options.FailOpen ? "counts" : "rejects", reason);
        }

        if (!options.FailOpen)
        {
            return Verdict.Uncounted;
        }

        return local.TryTake(partition, permits, out var timeLeft) ? Verdict.Admitted : Verdict.OverLimit(timeLeft);
    }

    private bool IsAtLimit(KevaKey counter) =>
        long.TryParse(counter.Value.Span, CultureInfo.InvariantCulture, out var count) && count >= options.PermitLimit;

    [LoggerMessage(74, LogLevel.Warning, "The cluster cannot count requests in {Prefix}, so this instance {Action} them: {Reason}")]
    private partial void LogUncounted(string prefix, string action, string reason);
}
