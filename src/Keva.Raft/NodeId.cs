namespace Keva.Raft;

/// <summary>
/// Identifies a node: a random number that was chosen when the node's working directory was created, and that is stored in that directory.
/// The id never changes, although the node's name and addresses may. Zero means "no node".
/// </summary>
public readonly record struct NodeId(ulong Value) : IComparable<NodeId>
{
    public static readonly NodeId None = new(0);

    public bool IsNone => Value == 0;

    public int CompareTo(NodeId other) => Value.CompareTo(other.Value);

    /// <summary>Returns sixteen hexadecimal digits. Users see this form, and <see cref="TryParse"/> reads it.</summary>
    public override string ToString() => Value.ToString("x16", System.Globalization.CultureInfo.InvariantCulture);

    public static bool TryParse(string? text, out NodeId id)
    {
        var value = 0UL;
        var ok = text is { Length: 16 }
            && text.All(char.IsAsciiHexDigit) // ulong.TryParse alone would accept a trailing '\0'
            && ulong.TryParse(
                text, System.Globalization.NumberStyles.AllowHexSpecifier, System.Globalization.CultureInfo.InvariantCulture, out value);
        id = new NodeId(value);
        return ok;
    }
}
