using Keva.Store;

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

    /// <summary>Whether one prefix begins with the other, so that a key can match both.</summary>
    public static bool Overlap(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) => one.StartsWith(other) || other.StartsWith(one);

    private static ReadOnlyMemory<byte> PrefixIn(in KeyChange change)
    {
        var (key, spaces) = (change.Record.Key, SystemKeys.Spaces);
        return key.Span.StartsWith(spaces.Span) ? key[spaces.Length..] : default;
    }
}
