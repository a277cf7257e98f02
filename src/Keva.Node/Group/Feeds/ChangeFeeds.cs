using Keva.Node.Memory;

namespace Keva.Node.Group.Feeds;

/// <summary>
/// The <see cref="ChangeFeed"/>s of a node, which share one budget. They record only while some node asks for changes, so a cluster without
/// <c>backup.changes</c> pays nothing. Any thread may use this class.
/// </summary>
internal sealed class ChangeFeeds(NodeMemory memory, TimeProvider clock)
{
    /// <summary>A reader asks every node at this interval, so that all replicas have the changes if its source fails.</summary>
    public static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(5);

    // Longer than a reader waits for its directory.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(30);

    // Below the size from which an array belongs to the large object heap.
    private const int PageBytes = 80_000;

    private readonly SortedDictionary<uint, ChangeFeed> feeds = [];
    private long bytes;
    private long bytesSinceNotice;
    private long askedAt;
    private volatile bool wasAsked;

    /// <summary>Raised each time that <see cref="FillingBytes"/> were added, on the thread of a store actor.</summary>
    public event Action? Filling;

    /// <summary>Whether the feeds record from the node's start on, because the node has <c>backup.changes</c> itself.</summary>
    public bool IsAlwaysWanted { get; init; }

    /// <summary>A reader that has this much to read should not pause.</summary>
    public long FillingBytes => memory.Budgets.ChangeFeedBytes / 8;

    public bool IsWanted => IsAlwaysWanted || wasAsked;

    /// <summary>Guards all feeds, because one feed's change may displace another feed's.</summary>
    public Lock Gate { get; } = new();

    public long Timestamp => clock.GetTimestamp();

    /// <summary>Replaces the feed of an earlier replica of the group.</summary>
    public ChangeFeed Open(uint group, Func<FeedState> state)
    {
        lock (Gate)
        {
            feeds.GetValueOrDefault(group)?.Clear(default);
            return feeds[group] = new ChangeFeed(this, group, state);
        }
    }

    public FeedPage Read(ReadFeed request)
    {
        lock (Gate)
        {
            askedAt = Timestamp;
            wasAsked = true;
            return feeds.GetValueOrDefault(request.Group)?.Read(request.After, PageBytes) ?? FeedPage.Missing;
        }
    }

    public void DropOld()
    {
        lock (Gate)
        {
            wasAsked &= !IsOld(askedAt);
            foreach (var (group, feed) in feeds.ToArray())
            {
                while (feed.Oldest is { } oldest && IsOld(oldest.ChangedAt))
                {
                    feed.DropOldest();
                }

                if (feed is { ClosedAt: { } closedAt, Oldest: null } && IsOld(closedAt))
                {
                    feeds.Remove(group);
                }
            }
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    public void OnAllocated(int size)
    {
        bytes += size;
        bytesSinceNotice += size;

        // The largest feed gives way, so that a busy group does not push a quiet group's unread changes out.
        while (bytes > memory.Budgets.ChangeFeedBytes && feeds.Values.MaxBy(feed => feed.Bytes) is { Oldest: not null } largest)
        {
            largest.DropOldest();
        }
    }

    /// <summary>The caller must hold the lock.</summary>
    public void OnFreed(int size) => bytes -= size;

    public void NotifyIfFilling()
    {
        if (Volatile.Read(ref bytesSinceNotice) >= FillingBytes)
        {
            Volatile.Write(ref bytesSinceNotice, 0);
            Filling?.Invoke();
        }
    }

    private bool IsOld(long timestamp) => clock.GetElapsedTime(timestamp) > MaxAge;
}
