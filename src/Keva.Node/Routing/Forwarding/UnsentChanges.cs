using Keva.Node.Base;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Routing.Forwarding;

/// <summary>The changes that a member has collected for the next pages of another node's watch.</summary>
/// <param name="since">The revision after which the changes begin.</param>
/// <param name="pinned">Counts the segments of the store that the changes keep alive.</param>
internal sealed class UnsentChanges(long since, PinnedMemory pinned)
{
    private List<KeyChange> changes = [];

    // The list has every change after this revision.
    private long start = since;

    /// <summary>The changes are complete up to this revision.</summary>
    public long Revision { get; private set; } = since;

    public long Bytes { get; private set; }

    /// <summary>Whether a page can begin at the position. That is not so if the other node has lost a page with changes.</summary>
    public bool Covers(WatchPosition from) => from.Since >= start && from.Since <= Revision;

    public bool HasChangesAfter(WatchPosition from) => changes is [.., var last] && last.Revision > (from.Since ?? start);

    public void Add(KeyChanges next)
    {
        // A replica that lags behind the watch reports changes that the watch already has.
        foreach (var change in next.Changes.Where(change => change.Revision > start))
        {
            changes.Add(change);
            Bytes += change.Bytes;
            pinned.Hold(change.Record.Key);
        }

        Revision = Math.Max(Revision, next.Revision);
    }

    /// <summary>Returns the next page, and forgets the revisions that it completes.</summary>
    public WatchPage TakePage(WatchPosition from, int maxBytes)
    {
        var page = WatchPage.Of(new KeyChanges(changes, Revision), from, maxBytes);
        ForgetThrough(page.Revision);
        return page;
    }

    public void Clear() => ForgetThrough(long.MaxValue);

    private void ForgetThrough(long revision)
    {
        var count = 0;
        for (; count < changes.Count && changes[count].Revision <= revision; count++)
        {
            start = changes[count].Revision;
            Bytes -= changes[count].Bytes;
            pinned.Release(changes[count].Record.Key);
        }

        // A new list, so that an idle watch does not keep the capacity for its longest page.
        changes = changes[count..];
    }
}
