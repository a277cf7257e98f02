using System.Globalization;
using System.Text;

namespace Keva.Node.Base.Text;

/// <summary>
/// Validates and sanitizes strings received from peers and clients. These strings end up in logs and terminals, so they must not contain
/// control characters.
/// </summary>
internal static class PrintableText
{
    public const int MaxNameBytes = 255;
    public const int MaxAddressBytes = 300;
    private const int MaxLength = 1000;
    private const int MaxQuotedBytes = 256;

    /// <summary>What is wrong with a peer's text; null if it is valid.</summary>
    public static string? Validate(string text, string name, int maxBytes)
    {
        if (Encoding.UTF8.GetByteCount(text) > maxBytes)
        {
            return $"the {name} is longer than {maxBytes} bytes";
        }

        return text.Any(character => IsUnprintable(character)) ? $"the {name} has characters that cannot be printed" : null;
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

    /// <summary>
    /// Puts a key in quotes. Quotes, backslashes and unprintable bytes become <c>\xNN</c>. If the key is cut, an ellipsis follows.
    /// </summary>
    public static string Quote(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder("'");
        var at = 0;
        while (at < Math.Min(key.Length, MaxQuotedBytes))
        {
            _ = Rune.DecodeFromUtf8(key[at..], out var rune, out var length);
            if (rune.Value is '\'' or '\\' || IsUnprintable(rune.Value))
            {
                text.Append(CultureInfo.InvariantCulture, $"\\x{key[at]:x2}");
                at++;
            }
            else
            {
                text.Append(Encoding.UTF8.GetString(key.Slice(at, length)));
                at += length;
            }
        }

        return text.Append(at < key.Length ? "'…" : "'").ToString();
    }

    // The replacement character stands for bytes that were not valid UTF-8.
    private static bool IsUnprintable(int codePoint) =>
        codePoint == '\ufffd' || CharUnicodeInfo.GetUnicodeCategory(codePoint) is UnicodeCategory.Control or UnicodeCategory.Format
            or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
