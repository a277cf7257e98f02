using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Group.Requests;

/// <summary>
/// The keys whose reads a Raft group may answer. The table must be that of the very state that was read: by a later state, the group may
/// own keys that had not arrived yet.
/// </summary>
internal readonly struct ServedKeys(SpaceTable table, GatewayOptions options)
{
    private bool HasNoKeysYet => options.NeedsLayout && table.Layout is null;

    public bool Contain(ReadOnlySpan<byte> key) => table.Serves(key) && (!HasNoKeysYet || SystemKeys.Contains(key));

    public bool Contain(KeyRange range, ListOutcome page)
    {
        if (range.IsEstimate || SystemKeys.Contains(range.Prefix.Span))
        {
            return true;
        }

        if (table.Layout is null)
        {
            return !HasNoKeysYet && (table.IsEmpty || (!options.IsOfSpace && table.Find(range.Prefix.Span) is null));
        }

        // A request without a range comes from a node that knows no layout or no other group.
        var within = range.Within ?? new HomeRange(KeyInterval.OfPrefix(range.Prefix), Home.In(table.Self));
        var last = range.WithCount ? null : page.Next;
        var end = last is not { } name ? within.Keys.End
            : range.Delimiter.IsEmpty ? KeyInterval.OfKey(name).End
            : KeyInterval.OfPrefix(name).End;
        return table.Serves(within with { Keys = within.Keys.Intersect(KeyInterval.UserKeys with { End = end }) });
    }
}
