using System.Globalization;

namespace Keva.Node.Configuration.Hocon;

/// <summary>
/// Reads HOCON's "units format": a number and a unit of letters, with optional white space before, between and after them.
/// </summary>
internal static class UnitParser
{
    /// <summary>The maximum length of the number. No duration or size needs more digits, whatever its unit.</summary>
    private const int MaxNumber = 25;

    public static bool TrySplit(string text, out decimal number, out string unit, bool allowsFinalPoint = false)
    {
        var trimmed = text.AsSpan();
        while (!trimmed.IsEmpty && HoconLexer.IsWhitespace(trimmed[0]))
        {
            trimmed = trimmed[1..];
        }

        while (!trimmed.IsEmpty && HoconLexer.IsWhitespace(trimmed[^1]))
        {
            trimmed = trimmed[..^1];
        }

        var digits = trimmed.Length;
        while (digits > 0 && char.IsLetter(trimmed[digits - 1]))
        {
            digits--;
        }

        unit = trimmed[digits..].ToString();
        var numeric = trimmed[..digits];
        while (!numeric.IsEmpty && HoconLexer.IsWhitespace(numeric[^1]))
        {
            numeric = numeric[..^1];
        }

        number = 0;
        return numeric.Length is > 0 and <= MaxNumber
            && (char.IsAsciiDigit(numeric[^1]) || (allowsFinalPoint && numeric[^1] == '.'))
            && decimal.TryParse(
                numeric, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out number);
    }
}
