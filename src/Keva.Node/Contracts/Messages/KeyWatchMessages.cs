using System.Threading.Channels;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Rounds;
using Keva.Store.Spaces;

namespace Keva.Node.Contracts.Messages;

/// <summary>Sent by the store: these changes were applied.</summary>
/// <param name="Changes">The changes, in order. The changes of one revision are never split across messages.</param>
/// <param name="Revision">The revision of the store after these changes.</param>
internal sealed record KeysChanged(IReadOnlyList<KeyChange> Changes, long Revision)
{
    /// <summary>The node's memory for history; null if it has not changed.</summary>
    internal long? HistoryBytes { get; init; }

    /// <summary>The group's share of the node's memory for history.</summary>
    internal long HistoryShare { get; init; } = long.MaxValue;

    /// <summary>The group's hold after these changes; null for none. The beginning and the end of a hold each end a message.</summary>
    internal Hold? Hold { get; init; }

    /// <summary>The group's table after these changes.</summary>
    internal SpaceTable Spaces { get; init; } = SpaceTable.Empty;
}

/// <summary>Sent by the store: the store has started at this revision, or a snapshot has moved the store to this revision.</summary>
/// <param name="Before">The most recent changes that led up to this revision, without gaps.</param>
internal sealed record HistoryBegins(long Revision, IReadOnlyList<KeyChange> Before)
{
    /// <summary>The group's hold at this revision; null for none.</summary>
    internal Hold? Hold { get; init; }

    /// <summary>The group's table at this revision.</summary>
    internal SpaceTable Spaces { get; init; } = SpaceTable.Empty;
}

/// <summary>Sent by the store: no watch may get the earlier values of these keys any more.</summary>
internal sealed record KeysPurged(IReadOnlyList<KeyInterval> Keys);

/// <summary>Report changes of all keys with this prefix. The answer is <see cref="KeysWatched"/>.</summary>
/// <param name="Since">The last revision whose changes the watcher knows; null to get only new changes.</param>
/// <param name="Watcher">Receives the changes. Only the actor that gets this message may write to the channel.</param>
internal sealed record WatchKeys(ReadOnlyMemory<byte> Prefix, long? Since, ChannelWriter<KeyChanges> Watcher)
{
    /// <summary>Whether the watcher needs only the key that equals the prefix, so that longer keys may be in other groups.</summary>
    internal bool IsSingleKey { get; init; }

    /// <summary>
    /// Whether the watcher also follows every other group that may have the keys. It then needs only the changes that this group has made,
    /// whichever keys the group has now.
    /// </summary>
    internal bool FollowsAllGroups { get; init; }

    /// <summary>Whether the group gets its keys by a move. Its replica then has no keys until it has applied a layout.</summary>
    internal bool NeedsLayout { get; init; }

    /// <summary>Whether the watcher has begun in one group, and needs no answer. It gets the missed changes through its channel.</summary>
    internal bool IsContinued { get; init; }
}

/// <summary>The watcher wants to hear as soon as the group has reached this revision, even if none of its keys has changed.</summary>
internal sealed record AwaitRevision(ReadOnlyMemory<byte> Prefix, ChannelWriter<KeyChanges> Watcher, long Revision);

/// <param name="Missed">The changes since the given revision; null if they are not available.</param>
/// <param name="Failure">Why the missed changes are not available.</param>
internal sealed record KeysWatched(KeyChanges? Missed, KevaFailure? Failure);

/// <summary>The watcher does not need changes any more.</summary>
internal sealed record UnwatchKeys(ReadOnlyMemory<byte> Prefix, ChannelWriter<KeyChanges> Watcher);
