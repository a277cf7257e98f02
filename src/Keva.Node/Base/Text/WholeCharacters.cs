namespace Keva.Node.Base.Text;

/// <summary>
/// Truncates text from users and peers before an error message or a log line quotes it. Never splits a UTF-16 surrogate pair, because a
/// lone surrogate turns into a different character when the text is sent or displayed.
/// </summary>
internal static class WholeCharacters
{
    /// <summary>Returns the beginning of the text. <paramref name="most"/> is the maximum length in UTF-16 units.</summary>
    public static ReadOnlySpan<char> First(ReadOnlySpan<char> text, int most)
    {
        if (text.Length <= most)
        {
            return text;
        }

        var isInside = char.IsHighSurrogate(text[most - 1]) && char.IsLowSurrogate(text[most]);
        return text[..(isInside ? most - 1 : most)];
    }
}
