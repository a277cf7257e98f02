using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>
/// What differs while a cluster has never moved keys. Its groups then store no layout, and the node derives one from the table of spaces.
/// No other class of the node reads the stored layout.
/// </summary>
internal static class GroupsWithoutLayout
{
    /// <summary>The layout to copy into a backup, a report or the state of a group; null if there must be none.</summary>
    public static Layout? LayoutToCopy(SpaceTable table) => table.StoredLayout;

    /// <summary>If not, the node needs no mover.</summary>
    public static bool MayHaveMovedKeys(SpaceTable table) => table.StoredLayout is not null;

    /// <summary>The ranges to ask for a list. Without a layout, a page has all its keys of group 0 from one moment.</summary>
    public static IEnumerable<HomeRange> RangesToList(SpaceTable table, KeyInterval keys)
    {
        var ranges = table.Layout.Homes.In(keys);
        return table.StoredLayout is null
            ? ranges.Where(range => range.Home != Home.Main).Prepend(new HomeRange(keys, Home.Main))
            : ranges;
    }

    /// <summary>Whether a list that followed the earlier table may lack a space. With a layout, the groups notice that.</summary>
    public static bool MayHaveMissedSpace(SpaceTable earlier, SpaceTable present) =>
        earlier.StoredLayout is null && !ReferenceEquals(earlier, present);

    /// <summary>A key that the space answers as long as it serves.</summary>
    public static ReadOnlyMemory<byte> ProbeKeyOf(SpaceTable table, Space space) =>
        table.StoredLayout is null ? space.Prefix : SystemKeys.Layout;

    /// <summary>The steps that give up a slice that is being moved.</summary>
    public static TransactionStep[] StepsToReopen(SpaceTable table) =>
        table.StoredLayout is null ? [] : [new LayoutChange.Reopen().ToStep()];

    /// <summary>Group 0 never deletes its layout. So if only a space has one, group 0 was recovered from before the first move.</summary>
    public static bool HasForgottenLayoutOf(SpaceTable main, SpaceTable ofSpace) =>
        ofSpace.StoredLayout is not null && main.StoredLayout is null;
}
