using System.Globalization;
using System.Numerics;

namespace Keva.Node.Base.Text;

/// <summary>
/// Parses numbers that come from users or from other nodes. The parsers of .NET ignore NUL characters after a number; this parser rejects
/// them.
/// </summary>
internal static class NumberParser
{
    public static bool TryParse<T>(ReadOnlySpan<char> text, NumberStyles style, out T number)
        where T : struct, INumberBase<T>
    {
        number = default;
        return !text.EndsWith('\0') && T.TryParse(text, style, CultureInfo.InvariantCulture, out number);
    }
}
