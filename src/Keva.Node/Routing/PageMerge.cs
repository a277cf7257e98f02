using Keva.Node.Base.Text;
using Keva.Node.Gateway;

namespace Keva.Node.Routing;

/// <summary>Makes one page of keys from the pages of several Raft groups.</summary>
internal static class PageMerge
{
    public static readonly KevaFailure NoCommonRevision = new(
        KevaError.BadRequest,
        "These keys are in several Raft groups, and none of them could be read at that revision. List the spaces one by one.");

    public static KevaFailure GroupFailure(string space, KevaFailure failure) => failure with
    {
        Message = $"The list needs {NameList.JoinSpaces([space])}: {failure.Message.TrimEnd('.')}. "
            + "To list the other keys, add --skip-unavailable (in HTTP: skip-unavailable=true).",
    };

    /// <summary>
    /// Returns the first keys and folded prefixes of both pages, in order. A folded prefix stands for all keys below it, like a directory.
    /// If either page was cut short, the keys after its end are unknown, so the merged page ends there, too.
    /// </summary>
    public static ListOutcome Merge(ListOutcome one, ListOutcome other, int limit)
    {
        var end = (one.Next, other.Next) switch
        {
            ({ } first, { } second) => first.Span.SequenceCompareTo(second.Span) <= 0 ? first : second,
            var (first, second) => first ?? second,
        };
        var names = one.Keys.Concat(other.Keys).Select(key => (Name: key.Key, Key: (ListedKey?)key))
            .Concat(one.Prefixes.Concat(other.Prefixes).Select(prefix => (Name: prefix, Key: (ListedKey?)null)))
            .Where(entry => end is null || entry.Name.Span.SequenceCompareTo(end.Value.Span) <= 0)
            .Order(Comparer<(ReadOnlyMemory<byte> Name, ListedKey? Key)>.Create((left, right) =>
                left.Name.Span.SequenceCompareTo(right.Name.Span)))
            .ToList();

        // Remove duplicates: both Raft groups can have keys below the same folded prefix, or the kept record of a key that has moved.
        for (var i = names.Count - 1; i > 0; i--)
        {
            if ((names[i].Key is null) == (names[i - 1].Key is null) && names[i].Name.Span.SequenceEqual(names[i - 1].Name.Span))
            {
                names.RemoveAt(i);
            }
        }

        var page = names.Take(limit).ToArray();
        return one with
        {
            Keys = [.. page.Where(entry => entry.Key is not null).Select(entry => entry.Key!.Value)],
            Prefixes = [.. page.Where(entry => entry.Key is null).Select(entry => entry.Name)],
            Next = names.Count > limit ? page[^1].Name : end,
            Count = one.Count + other.Count,
            LacksMovedKeys = one.LacksMovedKeys || other.LacksMovedKeys,
            Skipped = [.. one.Skipped.Union(other.Skipped, StringComparer.Ordinal)],

            // If the keys later come together, a watch from the lowest revision gets 410 instead of missing a change. The page of a
            // skipped group has no revision.
            StoreRevision = new[] { one.StoreRevision, other.StoreRevision }.Where(revision => revision > 0).DefaultIfEmpty().Min(),
        };
    }

    /// <summary>Ends the page after the key with which its keys and values exceed the size.</summary>
    public static ListOutcome Cut(ListOutcome page, long maxBytes)
    {
        var bytes = 0L;
        for (var i = 0; i < page.Keys.Count - 1; i++)
        {
            var last = page.Keys[i].Key;
            bytes += last.Length + page.Keys[i].Value.Length;
            if (bytes > maxBytes)
            {
                return page with
                {
                    Keys = [.. page.Keys.Take(i + 1)],
                    Prefixes = [.. page.Prefixes.Where(prefix => prefix.Span.SequenceCompareTo(last.Span) < 0)],
                    Next = last,
                };
            }
        }

        return page;
    }
}
