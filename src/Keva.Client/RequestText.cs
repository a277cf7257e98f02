using System.Globalization;
using System.Text;

namespace Keva.Client;

/// <summary>Converts what users pass to the client into the form that requests need.</summary>
internal static class RequestText
{
    /// <summary>How a request names <see cref="KevaClient.KeepTimeToLive"/>.</summary>
    public const string Keep = "keep";

    private const long MaxTimeToLiveMilliseconds = 200L * 365 * 24 * 60 * 60 * 1000;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="ArgumentException">
    /// The text contains a lone surrogate, which UTF-8 cannot represent. The node would receive a different text.
    /// </exception>
    public static byte[] BytesOf(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return StrictUtf8.GetBytes(text);
    }

    /// <summary>Escapes a key or a name for use in a URL.</summary>
    /// <exception cref="ArgumentException">The text cannot be a key.</exception>
    public static string Escape(string key)
    {
        CheckKey(key);
        return Uri.EscapeDataString(key);
    }

    /// <exception cref="ArgumentException">The text cannot be a key: it is empty, or it contains NUL or a lone surrogate.</exception>
    public static void CheckKey(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (key.Length == 0 || key.Contains('\0', StringComparison.Ordinal))
        {
            throw new ArgumentException("A key must not be empty, and must not contain NUL.", nameof(key));
        }

        _ = StrictUtf8.GetByteCount(key);
    }

    /// <summary>Whether <see cref="CheckKey"/> would accept the text.</summary>
    public static bool IsKey(string? text)
    {
        if (string.IsNullOrEmpty(text) || text.Contains('\0', StringComparison.Ordinal))
        {
            return false;
        }

        // Only a lone surrogate is lost on the way through UTF-8.
        return Ascii.IsValid(text) || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) == text;
    }

    /// <summary>Escapes a part of a key, such as a prefix. Unlike a whole key, the part may be empty.</summary>
    /// <exception cref="ArgumentException">The text contains a lone surrogate.</exception>
    public static string EscapePart(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        _ = StrictUtf8.GetByteCount(text);
        return Uri.EscapeDataString(text);
    }

    /// <exception cref="ArgumentOutOfRangeException">The time is shorter than a millisecond.</exception>
    public static string FormatDuration(TimeSpan time) => FormatMilliseconds(MillisecondsOf(time));

    /// <summary>Like <see cref="FormatDuration"/>, but also takes <see cref="KevaClient.KeepTimeToLive"/>.</summary>
    public static string FormatTimeToLiveOfSet(TimeSpan ttl) => ttl == KevaClient.KeepTimeToLive ? Keep : FormatDuration(ttl);

    /// <summary>Converts a node's number. No number makes the conversion fail.</summary>
    public static TimeSpan TimeToLiveOf(double milliseconds) =>
        TimeSpan.FromMilliseconds(Math.Clamp(milliseconds, 0, MaxTimeToLiveMilliseconds));

    public static string FormatMilliseconds(long milliseconds) => string.Create(CultureInfo.InvariantCulture, $"{milliseconds}ms");

    /// <exception cref="ArgumentOutOfRangeException">The time is shorter than a millisecond.</exception>
    public static long MillisecondsOf(TimeSpan time)
    {
        if (time == KevaClient.KeepTimeToLive)
        {
            throw new ArgumentOutOfRangeException(
                nameof(time),
                "Only a set takes KevaClient.KeepTimeToLive. An increment or an update keeps an existing key's deadline anyway.");
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(time, TimeSpan.FromMilliseconds(1));
        return (long)Math.Ceiling(time.TotalMilliseconds);
    }
}
