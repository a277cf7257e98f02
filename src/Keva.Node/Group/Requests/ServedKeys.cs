using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Requests;

/// <summary>
/// The keys whose reads a Raft group may answer. The table must be that of the very state that was read: by a later state, the group may
/// own keys that had not arrived yet.
/// </summary>
internal readonly struct ServedKeys(SpaceTable table, GatewayOptions options)
{
    private bool HasNoKeysYet => table.AwaitsMove(options.NeedsLayout);

    public bool Contain(ReadOnlySpan<byte> key) => table.Serves(key) && (!HasNoKeysYet || SystemKeys.Contains(key));

    public bool Contain(KeyRange range, ListOutcome page)
    {
        if (range.IsEstimate || range.OnlyReplaced || SystemKeys.Contains(range.Prefix.Span))
        {
            return true;
        }

        // A request without a range comes from a node that knows no other group.
        var within = range.Within ?? new HomeRange(KeyInterval.ForPrefix(range.Prefix), Home.In(table.Self));
        if (!range.WithCount && page.Next is { } last)
        {
            var end = range.Delimiter.IsEmpty ? KeyInterval.ForKey(last).End : KeyInterval.ForPrefix(last).End;
            within = within with { Keys = within.Keys.Intersect(KeyInterval.UserKeys with { End = end }) };
        }

        within = within with { Keys = within.Keys.Intersect(KeyInterval.UserKeys) };
        return !HasNoKeysYet && table.ServesPage(range.Prefix.Span, within, options.IsOfSpace);
    }
}
