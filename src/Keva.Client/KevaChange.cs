using System.Globalization;
using System.Text;

namespace Keva.Client;

/// <summary>What happened to a key.</summary>
public enum KevaChangeKind
{
    /// <summary>The key has a new value.</summary>
    Set,

    /// <summary>The key was deleted.</summary>
    Deleted,

    /// <summary>The key expired, or its session ended.</summary>
    Expired,
}

/// <summary>A change of a key.</summary>
/// <param name="Kind">What happened to the key.</param>
/// <param name="Key">The key.</param>
/// <param name="Value">The new value; empty if the key no longer exists.</param>
/// <param name="Revision">The revision of the change.</param>
public sealed record KevaChange(KevaChangeKind Kind, string Key, ReadOnlyMemory<byte> Value, long Revision)
{
    /// <summary>The value, decoded as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>
    /// Whether this is the last change of its revision. Several keys can change at the same revision. If you store a revision to resume a
    /// watch later, store it only when this property is true. Otherwise the resumed watch would miss the remaining changes of that
    /// revision.
    /// </summary>
    public bool IsLastOfRevision { get; init; }

    /// <summary>Whether the key is not UTF-8, so that <see cref="Key"/> is not exact.</summary>
    internal bool HasBinaryKey { get; init; }

    /// <summary>Returns a string that is safe to log: it leaves out the value, which may be a secret.</summary>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Kind} {Key} at revision {Revision}, {Value.Length} bytes");
}
