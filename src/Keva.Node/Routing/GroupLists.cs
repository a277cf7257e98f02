using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Routing;

/// <summary>
/// Lists keys over several Raft groups, one range after the other. Each request names the range and its home, and the group refuses it
/// unless its own layout agrees. So a page is right even if this node's layout is old, and a move elsewhere does not disturb it.
/// </summary>
internal sealed class GroupLists(GroupStores stores, SpaceTable table, ReadConsistency consistency)
{
    private const int FewestPerPart = 16;
    private const int MaxPageBytes = 4 << 20;

    public async Task<ListOutcome> ListAsync(KeyRange range)
    {
        var layout = table.Layout;
        var keys = KeyInterval.OfPrefix(range.Prefix);
        if (layout.OwnerOfAll(range.Prefix) is { } owner)
        {
            var whole = new HomeRange(keys, layout.Homes.At(range.Prefix.Span));
            return await stores.ListAsync(table.Named(owner), range with { Within = whole }, consistency);
        }

        if (range.Revision > 0)
        {
            return new ListOutcome { Error = SpacePages.NoCommonRevision, Served = consistency };
        }

        // A count needs the keys before the page, too. A page behind all keys still needs a revision.
        var rest = keys.Intersect(KeyInterval.UserKeys with { Start = range.After });
        ListOutcome? page = null;
        foreach (var within in GroupsWithoutLayout.RangesToList(table, range.WithCount || rest.IsEmpty ? keys : rest))
        {
            if (!range.WithCount && IsBefore(page?.Next, within))
            {
                break;
            }

            var more = await ListRangeAsync(range with { Within = within });
            if (more.Error is { } error)
            {
                // Waiting for closed keys could starve a list that follows the move. A short page gets the client further.
                var last = page is null ? null : LastOf(page);
                var endsEarly = error.IsElsewhere && GroupsWithoutLayout.MayHaveMovedKeys(table) && !range.WithCount;
                return endsEarly && IsBefore(last, within) ? page! with { Next = last } : more;
            }

            page = Merge(page, more, range);
            page = page.Keys.Sum(key => (long)key.Key.Length + key.Value.Length) < MaxPageBytes ? page : page with { Next = LastOf(page) };
        }

        return page!;
    }

    /// <summary>Asks all groups of one range in parallel. Each part is asked for twice its share of the page.</summary>
    private async Task<ListOutcome> ListRangeAsync(KeyRange range)
    {
        var names = range.Within!.Value.Home.Groups;
        var limit = Math.Clamp(range.Limit, 1, KeyRange.MaxLimit);
        var share = range with { Limit = Math.Min(limit, Math.Max(FewestPerPart, 2 * limit / names.Count)) };
        var pages = await Task.WhenAll(names.Select(name => ListGroupAsync(name, share)));
        return pages.FirstOrDefault(page => page.Error is not null) ?? pages.Aggregate((page, more) => Merge(page, more, range));
    }

    private static bool IsBefore(ReadOnlyMemory<byte>? name, HomeRange range) =>
        name is { } known && known.Span.SequenceCompareTo(range.Keys.Start.Span) < 0;

    private static ReadOnlyMemory<byte>? LastOf(ListOutcome page) => (page.Keys, page.Prefixes) switch
    {
        ([.., var key], [.., var prefix]) => key.Key.Span.SequenceCompareTo(prefix.Span) > 0 ? key.Key : prefix,
        ([.., var key], _) => key.Key,
        (_, [.., var prefix]) => prefix,
        _ => default(ReadOnlyMemory<byte>?),
    };

    private static ListOutcome Merge(ListOutcome? page, ListOutcome more, KeyRange range) =>
        page is null ? more : SpacePages.Merge(page, more, Math.Clamp(range.Limit, 1, KeyRange.MaxLimit));

    /// <summary>Asks one group of a range.</summary>
    public async Task<ListOutcome> ListGroupAsync(string name, KeyRange range)
    {
        var space = table.Named(name);
        var maySkip = range.SkipsUnavailable && space is not null;
        var page = maySkip && stores.Main.View.JudgeSpaces().Any(one => one.Group == space!.Group && one.HasMajority == false)
            ? null
            : await stores.ListAsync(space, range, consistency);
        return page switch
        {
            { Error: null or { IsElsewhere: true } } => page,
            { Error: { } error } when !maySkip => space is null ? page : page with { Error = SpacePages.Needing(name, error) },
            _ => new ListOutcome { Served = consistency, Skipped = [name], Count = range.WithCount ? 0 : null },
        };
    }
}
