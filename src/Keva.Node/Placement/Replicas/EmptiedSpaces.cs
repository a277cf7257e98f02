using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// A space whose keys have left stays in the table for a while, only for watches that resume. Spaces cannot be nested, so this class ends
/// such a space early if it overlaps a new one.
/// </summary>
/// <param name="cluster">Group 0.</param>
/// <param name="store">The whole key-value store.</param>
internal sealed class EmptiedSpaces(IKeyStore cluster, IKeyStore store, SpaceDirectory directory, TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly KevaFailure StillThere = new(
        KevaError.ChangeUnderWay, "A former space with these keys has not ended yet; see keva space list. No space was created.");

    public static bool IsEmptied(SpaceTable table, Space space) =>
        !table.IsInRepair && !table.Layout.Groups.Contains(space.Name, StringComparer.Ordinal);

    /// <summary>Ends the emptied spaces that alone prevent a space with this prefix. Returns null unless that fails.</summary>
    /// <param name="mayHaveKeys">Whether the new space takes existing keys.</param>
    public async Task<KevaFailure?> RemoveBlockingAsync(byte[] prefix, bool mayHaveKeys)
    {
        if (FindObstacle(directory.Table, prefix) is null)
        {
            return null;
        }

        var page = await store.ListAsync(new KeyRange { Prefix = prefix, Limit = 1 });
        if (page.Error is not null || (page.Keys.Count > 0 && !mayHaveKeys))
        {
            return page.Error ?? TransactionRefusals.SpaceHasKeys;
        }

        return await Polling.UntilAsync(() => TryEndAsync(prefix), areGone => areGone, Timeout, clock) ? null : StillThere;
    }

    private static Space? FindObstacle(SpaceTable table, byte[] prefix)
    {
        // An emptied space with the very same prefix can simply get its keys back.
        var others = table.Overlapping(prefix).Where(space => space.IsEnding || space.Prefix.Length != prefix.Length).ToArray();
        return others.All(space => IsEmptied(table, space)) ? others.MinBy(space => space.IsEnding) : null;
    }

    /// <summary>Begins to end the next obstacle. Returns true if none is left.</summary>
    private async Task<bool> TryEndAsync(byte[] prefix)
    {
        var table = directory.Table;
        var obstacle = FindObstacle(table, prefix);
        if (obstacle is { IsEnding: false })
        {
            await cluster.TransactAsync(SpaceChanges.BeginEndOfEmptied(obstacle, table));
        }

        return obstacle is null;
    }
}
