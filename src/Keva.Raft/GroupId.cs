namespace Keva.Raft;

/// <summary>
/// Identifies the Raft group that a message or a record belongs to. Each space (a separately replicated set of keys) has a group of its
/// own. Group 0 stores all keys that are not in a space.
/// </summary>
internal readonly record struct GroupId(uint Value) : IComparable<GroupId>
{
    public static readonly GroupId Zero = new(0);

    public int CompareTo(GroupId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
