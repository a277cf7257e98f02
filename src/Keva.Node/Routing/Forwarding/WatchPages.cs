using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Asks a member of a space for the next changes of keys. If there are no new changes, the member waits for one. The answer is a
/// <see cref="WatchPage"/>. Any member can answer, so a watch can continue at another member at any time.
/// </summary>
/// <param name="Watch">The number of the watch. Each watch has only one such request at a time.</param>
/// <param name="Prefix">The prefix of the watched keys.</param>
/// <param name="From">The position of the watch.</param>
/// <param name="MaxWait">How long the member waits for a change.</param>
internal sealed record ReadWatch(ulong Watch, ReadOnlyMemory<byte> Prefix, WatchPosition From, TimeSpan MaxWait)
{
    /// <inheritdoc cref="WatchKeys.IsSingleKey"/>
    public bool IsOfKey { get; init; }

    /// <inheritdoc cref="WatchKeys.FollowsAllGroups"/>
    public bool FollowsAllGroups { get; init; }

    /// <summary>The member answers as soon as it has reached this revision, even without a change; 0 for none.</summary>
    public long Until { get; init; }
}

/// <summary>Tells a member that the watch has ended. There is no answer.</summary>
internal sealed record EndWatch(ulong Watch);

/// <summary>The position of a watch in the changes of a space.</summary>
/// <param name="Since">The watch has received all changes up to this revision; null if only new changes are wanted.</param>
/// <param name="Known">
/// How many changes of the next revision the watch has received. A revision can have more changes than fit into a page.
/// </param>
internal readonly record struct WatchPosition(long? Since, int Known)
{
    public WatchPosition After(WatchPage page)
    {
        var begun = page.Changes.Count(change => change.Revision > page.Revision);
        return new WatchPosition(page.Revision, page.Revision == Since ? Known + begun : begun);
    }
}

/// <summary>The next changes of a watch, or the reason why there are none.</summary>
/// <param name="Error">Why the watch cannot continue; null if it can.</param>
/// <param name="Changes">The changes, in order. Those of the last revision may continue on the next page.</param>
/// <param name="Revision">The changes are complete up to this revision.</param>
internal sealed record WatchPage(KevaFailure? Error, IReadOnlyList<KeyChange> Changes, long Revision)
{
    public static WatchPage Failed(KevaFailure error) => new(error, [], 0);

    /// <summary>Returns as many of the changes as fit into one page. If there are any changes, the page contains at least one.</summary>
    /// <param name="changes">The changes that the member knows, in order.</param>
    /// <param name="from">The position of the watch. Earlier changes are left out.</param>
    /// <param name="maxBytes">The maximum size of the page's keys and values in bytes.</param>
    public static WatchPage Of(KeyChanges changes, WatchPosition from, int maxBytes)
    {
        var since = from.Since ?? 0;
        var next = changes.Changes.SkipWhile(change => change.Revision <= since).Skip(from.Known);
        var page = new List<KeyChange>();
        var bytes = 0L;
        foreach (var change in next)
        {
            bytes += change.Record.Key.Length + change.Record.Value.Length + (change.Previous.IsNone ? 0 : change.Previous.Value.Length);
            if (page.Count > 0 && bytes > maxBytes)
            {
                var last = page[^1].Revision;
                return new WatchPage(null, page, change.Revision > last ? last : last - 1);
            }

            page.Add(change);
        }

        return new WatchPage(null, page, Math.Max(changes.Revision, since));
    }
}
