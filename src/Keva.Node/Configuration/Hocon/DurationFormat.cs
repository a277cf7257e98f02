using System.Globalization;

namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Reads and writes all durations: HOCON's number with a unit, or several of these, as in Go's <c>1h30m</c>. A single number without
/// a unit is read as milliseconds, and each caller that reads a user's text refuses it.
/// </summary>
internal static class DurationFormat
{
    /// <param name="text">For example <c>500ms</c> or <c>1.5 s</c>.</param>
    /// <param name="duration">The duration, truncated to a multiple of 100 ns.</param>
    /// <param name="hasUnit">Whether a unit was written.</param>
    /// <returns>False if the text is not a duration, or if the duration is longer than .NET supports (29,000 years).</returns>
    public static bool TryParse(string text, out TimeSpan duration, out bool hasUnit)
    {
        (duration, hasUnit) = (default, false);
        var total = 0m;
        for (var (start, end) = (0, 0); end < text.Length; start = end)
        {
            end = EndOfTerm(text, start);
            var isAlone = end - start == text.Length;
            if (!UnitParser.TrySplit(text[start..end], out var number, out var unit, allowsFinalPoint: true))
            {
                return false;
            }

            hasUnit = unit.Length > 0;
            var ticks = TicksIn(unit);
            var isAmbiguous = !isAlone && (!hasUnit || text.AsSpan(start..end).ContainsAny('+', '-'));
            if (ticks == 0 || isAmbiguous || Math.Abs(number) > (long.MaxValue - total) / ticks)
            {
                return false;
            }

            total += decimal.Truncate(number * ticks);
        }

        duration = new TimeSpan((long)total);
        return text.Length > 0;
    }

    /// <summary>Returns null unless the text is a duration that has a unit and is not negative.</summary>
    internal static TimeSpan? Parse(string text) =>
        TryParse(text, out var duration, out var hasUnit) && hasUnit && duration >= TimeSpan.Zero ? duration : null;

    /// <summary>Returns the shortest text that <see cref="TryParse"/> reads as the same duration.</summary>
    public static string Render(TimeSpan duration)
    {
        foreach (var unit in (ReadOnlySpan<string>)["d", "h", "m", "s", "ms", "us"])
        {
            var ticks = (long)TicksIn(unit);
            if (duration.Ticks % ticks == 0 && (duration.Ticks != 0 || string.Equals(unit, "s", StringComparison.Ordinal)))
            {
                return (duration.Ticks / ticks).ToString(CultureInfo.InvariantCulture) + unit;
            }
        }

        return ((decimal)duration.Ticks * 100).ToString(CultureInfo.InvariantCulture) + "ns";
    }

    // A term ends where the next number begins.
    private static int EndOfTerm(string text, int start)
    {
        var end = start;
        for (var hasLetter = false; end < text.Length && !(hasLetter && text[end] is '.' or (>= '0' and <= '9')); end++)
        {
            hasLetter |= char.IsLetter(text[end]);
        }

        return end;
    }

    private static decimal TicksIn(string unit) => unit switch
    {
        "ns" or "nano" or "nanos" or "nanosecond" or "nanoseconds" => 0.01m,
        "us" or "µs" or "micro" or "micros" or "microsecond" or "microseconds" => TimeSpan.TicksPerMicrosecond,
        "" or "ms" or "milli" or "millis" or "millisecond" or "milliseconds" => TimeSpan.TicksPerMillisecond,
        "s" or "sec" or "secs" or "second" or "seconds" => TimeSpan.TicksPerSecond,
        "m" or "min" or "mins" or "minute" or "minutes" => TimeSpan.TicksPerMinute,
        "h" or "hour" or "hours" => TimeSpan.TicksPerHour,
        "d" or "day" or "days" => TimeSpan.TicksPerDay,
        _ => 0,
    };
}
