using System.Globalization;
using System.Text;

namespace Keva.Client;

/// <summary>What a key became at one revision, and who did it.</summary>
/// <param name="Kind">What happened to the key.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value; empty after a deletion or an expiry.</param>
/// <param name="Revision">The revision of the change.</param>
public sealed record KevaVersion(KevaChangeKind Kind, string Key, ReadOnlyMemory<byte> Value, long Revision)
{
    /// <summary>The value, decoded as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>The name of the token that made the change. Empty for a client without a token; null if the author is unknown.</summary>
    public string? Author { get; init; }

    /// <summary>When the change was made, by the leader's clock; null if that is unknown.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>Whether the value is missing, because it was longer than a quarter of its rule's budget.</summary>
    public bool IsTooLarge { get; init; }

    /// <summary>Returns a string that is safe to log: it leaves out the value, which may be a secret.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Kind} {Key} at revision {Revision}, {Value.Length} bytes");
}
