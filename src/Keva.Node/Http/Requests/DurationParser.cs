using Keva.Node.Configuration.Hocon;
using Keva.Node.Gateway;

namespace Keva.Node.Http.Requests;

/// <summary>Parses durations in requests, such as <c>30s</c>. Refuses numbers without a unit, because their meaning is unclear.</summary>
internal static class DurationParser
{
    /// <summary>The time to live with which a set leaves a key's deadline and session as they are.</summary>
    public const string Keep = "keep";

    /// <summary>
    /// The longest time for which a request may wait. After a longer wait, the client would probably no longer be connected.
    /// </summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    public static readonly TimeSpan MaxTimeToLive = TimeSpan.FromMilliseconds(Keva.Store.Lifetime.Longest);

    /// <summary>Reads the value of a query parameter, in which a space is escaped.</summary>
    public static KevaFailure? ReadEscaped(string name, ReadOnlySpan<char> text, TimeSpan max, out TimeSpan? time) =>
        Read(name, text.Contains('%') ? Uri.UnescapeDataString(text) : text, max, out time);

    /// <param name="name">What error messages call this duration.</param>
    /// <param name="text">The text in the request.</param>
    /// <param name="max">The longest time that is allowed.</param>
    /// <param name="time">The time.</param>
    /// <returns>An error, or null.</returns>
    public static KevaFailure? Read(string name, ReadOnlySpan<char> text, TimeSpan max, out TimeSpan? time)
    {
        time = null;
        if (!DurationFormat.TryParse(text.ToString(), out var given, out var hasUnit) || !hasUnit)
        {
            return new KevaFailure(
                KevaError.BadRequest,
                $"'{name}' is a time with its unit, such as 500ms, 30s or 10m, not '{ReadParameters.Truncate(text)}'.");
        }

        time = given;
        return given >= TimeSpan.FromMilliseconds(1) && given <= max
            ? null
            : new KevaFailure(KevaError.BadRequest, $"'{name}' is from 1ms to {DurationFormat.Render(max)}.");
    }
}
