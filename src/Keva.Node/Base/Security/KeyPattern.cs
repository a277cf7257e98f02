using System.Text;

namespace Keva.Node.Base.Security;

/// <summary>
/// The keys to which a right applies. A pattern that ends with a star matches all keys with that prefix; any other pattern matches one key.
/// </summary>
internal readonly struct KeyPattern
{
    private const byte Star = (byte)'*';

    private readonly byte[] beginning;
    private readonly bool isPrefix;

    private KeyPattern(byte[] beginning, bool isPrefix)
    {
        this.beginning = beginning;
        this.isPrefix = isPrefix;
    }

    public static KeyPattern All { get; } = new([], isPrefix: true);

    /// <summary>Reads a pattern. Returns null if the text is empty.</summary>
    public static KeyPattern? Of(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return bytes switch
        {
            [] => null,
            [.. var beginning, Star] => new KeyPattern(beginning, isPrefix: true),
            _ => new KeyPattern(bytes, isPrefix: false),
        };
    }

    public bool Has(ReadOnlySpan<byte> key) => isPrefix ? key.StartsWith(beginning) : key.SequenceEqual(beginning);

    /// <summary>Whether the pattern includes all keys that begin with <paramref name="prefix"/>.</summary>
    public bool HasAllBelow(ReadOnlySpan<byte> prefix) => isPrefix && prefix.StartsWith(beginning);

    /// <summary>Whether the pattern includes any key that begins with <paramref name="prefix"/>.</summary>
    public bool HasAnyBelow(ReadOnlySpan<byte> prefix) => HasAllBelow(prefix) || beginning.AsSpan().StartsWith(prefix);
}
