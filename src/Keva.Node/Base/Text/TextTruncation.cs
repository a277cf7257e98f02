namespace Keva.Node.Base.Text;

/// <summary>
/// Truncates text from users and peers before an error message or a log line quotes it. Never splits a UTF-16 surrogate pair, because a
/// lone surrogate turns into a different character when the text is sent or displayed.
/// </summary>
internal static class TextTruncation
{
    /// <summary>Returns the beginning of the text. <paramref name="max"/> is the maximum length in UTF-16 units.</summary>
    public static ReadOnlySpan<char> Truncate(ReadOnlySpan<char> text, int max)
    {
        if (text.Length <= max)
        {
            return text;
        }

        var isInside = char.IsHighSurrogate(text[max - 1]) && char.IsLowSurrogate(text[max]);
        return text[..(isInside ? max - 1 : max)];
    }
}
