using System.Diagnostics;
using Keva.Cli.Connection;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// The difference between a node's wall clock and this program's clock, in milliseconds. The difference is known only as a lower and an
/// upper bound, because nodes report their time in whole seconds and update the reported time only once a second. If this difference is
/// known for two nodes, a time on one node's clock can be converted to the other node's clock.
/// </summary>
internal readonly record struct ClockOffset(long Min, long Max)
{
    private const long Uncertainty = 2_000;

    private static readonly long OriginMilliseconds = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
    private static readonly long Origin = Stopwatch.GetTimestamp();

    /// <summary>
    /// The time since 1970 in milliseconds, on this program's clock. The value never jumps, even if the system clock is set.
    /// </summary>
    public static long Now => OriginMilliseconds + (long)Stopwatch.GetElapsedTime(Origin).TotalMilliseconds;

    public static async Task<ClockOffset> MeasureAsync(NodeConnection node, CancellationToken cancellation)
    {
        var before = Now;
        using var response = await node.OpenAsync(HttpMethod.Head, "/health/live", cancellation);
        return response.Headers.Date?.ToUnixTimeMilliseconds() is { } time
            ? new ClockOffset(time - Now, time + Uncertainty - before)
            : default;
    }

    /// <summary>
    /// Converts a time on another node's clock to a time on the clock that this object describes. The result may be a little too early, but
    /// never too late.
    /// </summary>
    public long TimeOf(long moment, ClockOffset itsClock) => Math.Max(0, moment - itsClock.Max + Min);
}
