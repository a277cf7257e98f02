using System.Globalization;
using System.Text;

namespace Keva.Node.Base.Text;

/// <summary>
/// Validates and sanitizes strings received from peers. These strings end up in logs and terminals, so they must not contain control
/// characters.
/// </summary>
internal static class PrintableText
{
    public const int MaxNameBytes = 255;
    public const int MaxAddressBytes = 300;
    private const int MaxLength = 1000;

    /// <summary>What is wrong with a peer's text; null if it is valid.</summary>
    public static string? Validate(string text, string name, int maxBytes)
    {
        if (Encoding.UTF8.GetByteCount(text) > maxBytes)
        {
            return $"the {name} is longer than {maxBytes} bytes";
        }

        return text.Any(IsUnprintable) ? $"the {name} has characters that cannot be printed" : null;
    }

    /// <summary>Returns a peer's text in a form that is safe to log.</summary>
    public static string Sanitize(string text)
    {
        var shortened = TextTruncation.Truncate(text, MaxLength).ToString();
        return string.Create(shortened.Length, shortened, static (characters, source) =>
        {
            for (var i = 0; i < source.Length; i++)
            {
                characters[i] = IsUnprintable(source[i]) ? '?' : source[i];
            }
        });
    }

    // The replacement character stands for bytes that were not valid UTF-8.
    private static bool IsUnprintable(char character) =>
        character == '\ufffd' || char.GetUnicodeCategory(character) is UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
