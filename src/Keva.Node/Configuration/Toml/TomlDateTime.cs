using System.Globalization;
using System.Text.RegularExpressions;

namespace Keva.Node.Configuration.Toml;

/// <summary>
/// A date, a time, or both, as text in the format of RFC 3339. Tomlyn's own type cannot hold nanoseconds, leap seconds or the year 0.
/// </summary>
internal sealed partial class TomlDateTime(string text, string kindName, SourcePosition position) : TomlValue(position)
{
    public override string KindName => kindName;

    [GeneratedRegex(
        """
        ^(?<date>(?<year>[0-9]{4})-(?<month>0[1-9]|1[0-2])-(?<day>0[1-9]|[1-3][0-9]))?
        ((?(date)[Tt\ ])(?<minute>([01][0-9]|2[0-3]):[0-5][0-9])(:(?<second>[0-5][0-9]|60)(\.(?<fraction>[0-9]{1,9})[0-9]*)?)?
        (?(date)(?<offset>[Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])?))?$
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace,
        Timeout.Infinite)]
    private static partial Regex Shape { get; }

    /// <exception cref="ConfigurationSyntaxException">The token is neither a date nor a time.</exception>
    public static TomlDateTime From(string token, SourcePosition position)
    {
        var match = Shape.Match(token);
        string Part(string name) => match.Groups[name].Value;
        int Number(string name) => int.Parse(Part(name), CultureInfo.InvariantCulture);

        // The calendar repeats every 400 years.
        var date = Part("date");
        if (!match.Success || (date != "" && Number("day") > DateTime.DaysInMonth(2000 + Number("year") % 400, Number("month"))))
        {
            throw new ConfigurationSyntaxException(
                position, "this is not a valid date or time, such as 1979-05-27T07:32:00Z; text must stand in quotes");
        }

        var time = $"{Part("minute")}:{Part("second").PadLeft(2, '0')}.{Part("fraction").TrimEnd('0')}".TrimEnd('.');
        return Part("offset") switch
        {
            _ when Part("minute") == "" => new(date, "a local date", position),
            _ when date == "" => new(time, "a local time", position),
            "" => new($"{date}T{time}", "a local date-time", position),
            "z" or "+00:00" or "-00:00" => new($"{date}T{time}Z", "an offset date-time", position),
            var offset => new($"{date}T{time}{offset}", "an offset date-time", position),
        };
    }

    public override string ToString() => text;
}
