using System.Globalization;

namespace Keva.Etcd.Transport;

/// <summary>The header <c>grpc-timeout</c>: up to eight digits, and a letter for the unit.</summary>
internal static class GrpcTimeout
{
    private const int MaxLength = 9;

    // .NET's timers take no longer time.
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(49);

    /// <summary>Returns an infinite time if the header is missing or invalid.</summary>
    public static TimeSpan Parse(ReadOnlySpan<char> text)
    {
        if (text.Length is 0 or > MaxLength || !int.TryParse(text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
        {
            return Timeout.InfiniteTimeSpan;
        }

        var timeout = text[^1] switch
        {
            'H' => TimeSpan.FromHours(count),
            'M' => TimeSpan.FromMinutes(count),
            'S' => TimeSpan.FromSeconds(count),
            'm' => TimeSpan.FromMilliseconds(count),
            'u' => TimeSpan.FromMicroseconds(count),
            'n' => TimeSpan.FromTicks(count / TimeSpan.NanosecondsPerTick),
            _ => Timeout.InfiniteTimeSpan,
        };
        return timeout > MaxTimeout ? Timeout.InfiniteTimeSpan : timeout;
    }
}
