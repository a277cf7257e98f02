using System.Text;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Watching;

/// <summary>
/// Recognizes the changes that move keys to another Raft group. Keys move when a space (a key prefix with its own Raft group) is created or
/// deleted. After a move, the old group sees no further changes of these keys.
/// </summary>
internal static class MovedKeys
{
    /// <summary>The prefix of the keys that this change moves to another group; empty if it moves none.</summary>
    public static ReadOnlyMemory<byte> LeavingWith(in KeyChange change) =>
        change.Kind == KeyChangeKind.Set && change.Record.Version == 1 ? PrefixIn(change) : default;

    /// <summary>The prefix of the keys that this change brings back from another group; empty if it brings none.</summary>
    public static ReadOnlyMemory<byte> ReturningWith(in KeyChange change) => change.Kind == KeyChangeKind.Set ? default : PrefixIn(change);

    /// <summary>Whether the change ends a space that had keys with the prefix.</summary>
    public static bool ReturnsKeys(in KeyChange change, ReadOnlySpan<byte> prefix) =>
        ReturningWith(change) is { IsEmpty: false } returned && Overlap(prefix, returned.Span);

    /// <summary>
    /// Whether the change restores keys, or ends a group of which nobody knows when it last changed keys with the prefix.
    /// </summary>
    public static bool LeavesGap(in KeyChange change, ReadOnlyMemory<byte> prefix, SpaceTable table)
    {
        var key = change.Record.KeySpan;
        if (change.Kind == KeyChangeKind.Set || !SystemKeys.IsSpace(key))
        {
            return SliceEvent.FromChange(change) is { IsRestore: true };
        }

        var name = SystemKeys.PrefixOfSpace(key);
        return MayHaveKeys(name, prefix.Span) && !table.Emptied.ContainsKey(Encoding.UTF8.GetString(name));
    }

    /// <summary>Whether the space or part with this name can ever have keys with the prefix.</summary>
    public static bool MayHaveKeys(ReadOnlySpan<byte> name, ReadOnlySpan<byte> prefix) => Home.IsPartName(name) || Overlap(name, prefix);

    /// <summary>Whether the change brings keys with the prefix whose changes after <paramref name="since"/> are in another group.</summary>
    public static bool ArriveAfter(in KeyChange change, ReadOnlyMemory<byte> prefix, long since) =>
        SliceEvent.FromChange(change) is { } arrival && since < arrival.ClosedAt && arrival.Affects(prefix);

    /// <summary>Whether one prefix begins with the other, so that a key can match both.</summary>
    public static bool Overlap(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => one.StartsWith(other) || other.StartsWith(one);

    private static ReadOnlyMemory<byte> PrefixIn(in KeyChange change)
    {
        var key = change.Record.Key;
        var spaces = SystemKeys.Spaces;
        return key.Span.StartsWith(spaces.Span) && !Home.IsPartName(key.Span[spaces.Length..]) ? key[spaces.Length..] : default;
    }
}
