using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Idempotency;
using Keva.Store.Layouts;

namespace Keva.Node.Placement.Moves;

/// <summary>
/// Closes an announced slice in its old groups, and copies its records and idempotency records to the new groups, page by page.
/// </summary>
/// <param name="closed">The layout with the slice.</param>
/// <param name="done">Called with the number of keys when every new group has acknowledged all its records.</param>
internal sealed class SliceCopy(
    MoverRequests requests, Layout closed, int pageBytes, Action<long, MovedSessions[]> done, Action<WriteOutcome?> failed)
{
    // The sessions must fit into one log entry. Only a very large stem has more, and their keys end a moment after the sessions.
    private const int MaxSessions = 2048;

    private readonly Slice slice = closed.Slice!;

    // For each old group with more records: the last key that it has sent.
    private readonly SortedDictionary<string, ReadOnlyMemory<byte>> unread = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, Queue<KeyValueRecord>> unsent = new(StringComparer.Ordinal);
    private readonly HashSet<(string Group, UInt128 Session)> sessions = [];
    private long closedAt;
    private long keys;

    public void Begin()
    {
        foreach (var source in slice.From.Groups)
        {
            unread[source] = default;
        }

        // A group without records needs an install, too: its revision must rise above that of keys that were deleted.
        foreach (var target in slice.To.Groups)
        {
            unsent[target] = [];
        }

        Read();
    }

    private void Read() => requests.Write(
        unread.Select(source => (source.Key, (LayoutChange)new LayoutChange.Read(source.Key, closed, source.Value, pageBytes))),
        OnRead,
        failed);

    private void OnRead(IReadOnlyDictionary<string, TransactionResult> pages)
    {
        foreach (var (source, page) in pages)
        {
            closedAt = Math.Max(closedAt, page.Steps[0].ModRevision);
            unread[source] = page.Steps[^1].Key;
            if (LayoutChange.Read.IsLastPage(page))
            {
                unread.Remove(source);
            }

            foreach (var record in page.Steps.Skip(1))
            {
                var target = slice.To.OwnerOf(KeptAnswers.RoutingKeyOf(record).Span);
                unsent.TryAdd(target, []);
                unsent[target].Enqueue(record);
                keys += SystemKeys.Contains(record.KeySpan) ? 0 : 1;
                if (record.Lifetime.Session != UInt128.Zero && sessions.Count < MaxSessions)
                {
                    sessions.Add((target, record.Lifetime.Session));
                }
            }
        }

        Continue();
    }

    private void Continue()
    {
        if (unsent.Count > 0)
        {
            Install();
        }
        else if (unread.Count > 0)
        {
            Read();
        }
        else
        {
            var byGroup = sessions.GroupBy(one => one.Group, one => one.Session, StringComparer.Ordinal);
            done(keys, [.. byGroup.Select(group => new MovedSessions(group.Key, [.. group]))]);
        }
    }

    private void Install() => requests.Write(
        [.. unsent.Keys.ToArray().Select(target => (target, new LayoutChange.Install(target, closed, closedAt, TakePage(target))))],
        _ => Continue(),
        failed);

    private List<KeyValueRecord> TakePage(string target)
    {
        var waiting = unsent[target];
        var page = new List<KeyValueRecord>();
        var bytes = 0L;
        while (waiting.TryPeek(out var record) && ((bytes += LayoutExecutor.SizeOf(record)) <= pageBytes || page.Count == 0))
        {
            page.Add(waiting.Dequeue());
        }

        if (waiting.Count == 0)
        {
            unsent.Remove(target);
        }

        return page;
    }
}
