using Keva.Node.Base.Text;
using Keva.Node.Group.Watching;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Routing.Merging;

/// <summary>A Raft group that a <see cref="WatchMerge"/> must follow.</summary>
/// <param name="Prefix">The watched keys, as far as this group is asked for them.</param>
internal sealed record WatchSource(RaftGroup Group, ReadOnlyMemory<byte> Prefix)
{
    /// <summary>The group has no changes up to this revision. A rebuilt group is different: it lacks changes that its keys had.</summary>
    public long FoundedAt => Group.Record is { Start: { Index: > 0 } start } ? start.Revision : 0;

    public string Description => Group.IsMain ? "the main Raft group" : NameList.JoinSpaces([Group.Name]);

    /// <summary>The groups that have the keys now; null if the keys are spread over several stems.</summary>
    public static WatchSource[]? Owners(SpaceTable table, ReadOnlyMemory<byte> prefix)
    {
        if (table.Layout.OwnerOfAll(prefix) is { } owner)
        {
            return [new WatchSource(table.GroupNamed(owner), prefix)];
        }

        var homes = table.Layout.Homes.In(KeyInterval.ForPrefix(prefix)).Select(range => range.Home).Distinct().ToArray();
        return homes.Any(home => home.IsSpread) ? null : [.. homes.Select(home => table.GroupNamed(home.Group)).Select(Within)];

        WatchSource Within(RaftGroup group) => new(group, group.Record?.Prefix.Length > prefix.Length ? group.Record.Prefix : prefix);
    }

    /// <summary>Group 0, and each group that has the keys, had them, or may get them.</summary>
    public static WatchSource[] All(SpaceTable table, ReadOnlyMemory<byte> prefix) =>
    [
        .. table.Groups
            .Where(group => group.Record is not { } space || MovedKeys.MayHaveKeys(space.Prefix.Span, prefix.Span))
            .Select(group => new WatchSource(group, prefix)),
    ];
}
