using System.Globalization;

namespace Keva.Node.Base.Text;

/// <summary>Formats an age for people, rounded down.</summary>
internal static class AgeText
{
    private const long Minute = 60;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;

    public static string Format(long seconds) => seconds switch
    {
        < 2 * Minute => string.Create(CultureInfo.InvariantCulture, $"{seconds} s"),
        < 2 * Hour => string.Create(CultureInfo.InvariantCulture, $"{seconds / Minute} min"),
        < 2 * Day => string.Create(CultureInfo.InvariantCulture, $"{seconds / Hour} h"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{seconds / Day} days"),
    };
}
