namespace Keva.Node.Base.Text;

/// <summary>Base 64 that a person may have typed, such as a gossip key.</summary>
internal static class Base64Text
{
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    /// <summary>
    /// Clears the bits of the last digit that belong to no byte. <see cref="Convert"/> refuses a text in which they are set, but release
    /// 1.2 accepts that text.
    /// </summary>
    public static string ClearUnusedBits(string text)
    {
        var last = text.AsSpan().LastIndexOfAnyExcept("= \t\r\n");
        var padding = text.AsSpan(last + 1).Count('=');
        var digit = last < 0 ? -1 : Alphabet.IndexOf(text[last], StringComparison.Ordinal);
        if (digit < 0 || padding is not (1 or 2))
        {
            return text;
        }

        var unusedBits = 2 * padding;
        return $"{text.AsSpan(0, last)}{Alphabet[digit >> unusedBits << unusedBits]}{text.AsSpan(last + 1)}";
    }
}
