using Keva.Node.Base.Text;

namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Reads and writes sizes in HOCON's format ("Size in bytes format"): a number and a unit. Without a unit, the number means bytes.
/// Unlike HOCON, this class ignores the case of a unit, and rounds down to whole bytes. So it reads every size that Keva prints.
/// </summary>
internal static class ByteSizeFormat
{
    private const string Prefixes = "KMGTPEZY";

    private static readonly string[] DecimalNames = ["KILO", "MEGA", "GIGA", "TERA", "PETA", "EXA", "ZETTA", "YOTTA"];
    private static readonly string[] BinaryNames = ["KIBI", "MEBI", "GIBI", "TEBI", "PEBI", "EXBI", "ZEBI", "YOBI"];

    /// <param name="text">For example <c>64KiB</c> or <c>1.5 MB</c>.</param>
    /// <param name="bytes">The size.</param>
    /// <param name="hasUnit">Whether a unit was written.</param>
    /// <returns>False if the text is not a size, or does not fit into 64 bits.</returns>
    public static bool TryParse(string text, out long bytes, out bool hasUnit)
    {
        bytes = 0;
        if (!UnitParser.TrySplit(text, out var number, out var unit))
        {
            hasUnit = false;
            return false;
        }

        hasUnit = unit.Length > 0;
        var factor = BytesIn(unit.ToUpperInvariant());
        if (factor == 0 || Math.Abs(number) > long.MaxValue / factor || (factor == 1 && number % 1 != 0))
        {
            return false;
        }

        bytes = (long)(number * factor);
        return true;
    }

    /// <summary>Returns the shortest text with a binary unit (such as KiB) that <see cref="TryParse"/> reads as the same size.</summary>
    public static string Render(long bytes) => SizeText.Exact(bytes);

    /// <summary>
    /// Returns zero if there is no such unit. The result is a decimal, because that type holds the exact size of every unit up to a
    /// yobibyte.
    /// </summary>
    private static decimal BytesIn(string unit)
    {
        if (unit is "" or "B" or "BYTE" or "BYTES")
        {
            return 1;
        }

        for (var i = 0; i < Prefixes.Length; i++)
        {
            var prefix = Prefixes[i];
            if (unit == $"{prefix}B" || unit == $"{DecimalNames[i]}BYTE" || unit == $"{DecimalNames[i]}BYTES")
            {
                return Power(1000, i + 1);
            }

            if (unit == $"{prefix}" || unit == $"{prefix}I" || unit == $"{prefix}IB"
                || unit == $"{BinaryNames[i]}BYTE" || unit == $"{BinaryNames[i]}BYTES")
            {
                return Power(1024, i + 1);
            }
        }

        return 0;
    }

    private static decimal Power(decimal factor, int exponent)
    {
        var power = 1m;
        for (var i = 0; i < exponent; i++)
        {
            power *= factor;
        }

        return power;
    }
}
