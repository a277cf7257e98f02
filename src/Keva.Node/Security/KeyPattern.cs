using System.Text;

namespace Keva.Node.Security;

/// <summary>
/// The keys to which a right applies. A pattern that ends with a star matches all keys with that prefix; any other pattern matches one key.
/// </summary>
internal readonly struct KeyPattern
{
    private const byte Star = (byte)'*';

    private readonly byte[] literal;

    private KeyPattern(byte[] literal, bool isPrefix)
    {
        this.literal = literal;
        IsPrefix = isPrefix;
    }

    public static KeyPattern All { get; } = new([], isPrefix: true);

    public bool IsPrefix { get; }

    /// <summary>Reads a pattern. Returns null if the text is empty.</summary>
    public static KeyPattern? Parse(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return bytes switch
        {
            [] => null,
            [.. var literal, Star] => new KeyPattern(literal, isPrefix: true),
            _ => new KeyPattern(bytes, isPrefix: false),
        };
    }

    public bool Includes(ReadOnlySpan<byte> key) => IsPrefix ? key.StartsWith(literal) : key.SequenceEqual(literal);

    /// <summary>Whether the pattern includes all keys that begin with <paramref name="prefix"/>.</summary>
    public bool IncludesAllBelow(ReadOnlySpan<byte> prefix) => IsPrefix && prefix.StartsWith(literal);

    /// <summary>Whether the pattern includes any key that begins with <paramref name="prefix"/>.</summary>
    public bool IncludesAnyBelow(ReadOnlySpan<byte> prefix) => IncludesAllBelow(prefix) || literal.AsSpan().StartsWith(prefix);
}
