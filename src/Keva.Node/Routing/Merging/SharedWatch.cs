using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Memory;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Merging;

/// <summary>A client's position in a <see cref="SharedWatch"/>.</summary>
internal sealed class MergeWatcher(ChannelWriter<KeyChanges> channel, TimeSpan arrivedAt)
{
    public ChannelWriter<KeyChanges> Channel => channel;

    public TimeSpan ArrivedAt => arrivedAt;

    /// <summary>The client has all changes up to this revision; null if it wants to begin now.</summary>
    public long? KnownRevision { get; set; }

    /// <summary>Waits for <see cref="KeysWatched"/>; null once the watch has begun.</summary>
    public IActorRef? ReplyTo { get; set; }

    public bool IsPending => ReplyTo is not null;
}

/// <summary>The clients that get their changes from one <see cref="WatchMerge"/>.</summary>
/// <param name="isFromNow">Whether the merge has begun at the present, and not at a past revision.</param>
/// <param name="onEnded">Called for each client whose watch has ended.</param>
internal sealed class SharedWatch(WatchMerge merge, bool isFromNow, Action<MergeWatcher> onEnded)
{
    // Clients take a longer silence for a node that hangs.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(9);

    // A new position without changes only keeps a client's id within the history.
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    // After this time, a merge that waits takes no new clients, so that they get its error.
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(1);

    private readonly List<MergeWatcher> watchers = [];
    private TimeSpan reportedAt;
    private long reportedPosition;
    private bool hasPendingWatchers;

    public WatchMerge Merge => merge;

    public IReadOnlyList<MergeWatcher> Watchers => watchers;

    /// <summary>Whether the merge is known to have caught up with the present.</summary>
    public bool IsCaughtUp { get; private set; } = isFromNow;

    public bool CanServe(long? since)
    {
        // Until a merge has begun, its revision may prove outdated. A merge from now on may also still move its beginning.
        var covers = merge.HasBegun ? merge.Position <= since : !IsCaughtUp && merge.Position == since;
        return since is null ? IsCaughtUp : covers;
    }

    public void Add(MergeWatcher watcher)
    {
        watchers.Add(watcher);
        if (watcher.IsPending)
        {
            // A mirror opens a new watch to learn the present revision.
            hasPendingWatchers = true;
            merge.AskForProgress();
        }
    }

    public void Remove(MergeWatcher watcher) => watchers.Remove(watcher);

    /// <summary>Takes the clients of a merge that has come at least as far as this one.</summary>
    public void TakeOver(SharedWatch ahead)
    {
        foreach (var watcher in ahead.watchers)
        {
            watcher.KnownRevision = Math.Max(watcher.KnownRevision ?? 0, ahead.Merge.Position!.Value);
            Add(watcher);
        }

        IsCaughtUp |= ahead.IsCaughtUp;
        ahead.watchers.Clear();
    }

    /// <summary>Gives the clients what the merge has for them. If the merge fails, the clients that are ahead of it remain.</summary>
    public void Proceed(TimeSpan now)
    {
        var next = merge.Proceed(now);
        if (merge.Failure is { } failure)
        {
            End(failure, watcher => watcher.KnownRevision <= merge.Position);
            return;
        }

        if (merge is not { HasBegun: true, Position: { } position })
        {
            return;
        }

        var reportInterval = position > reportedPosition ? ProgressInterval : MaxSilence;
        var isReportDue = next is { Changes.Count: > 0 } || now - reportedAt >= reportInterval;
        var isStalled = next is null && now - merge.WaitingSince >= StallThreshold;
        var acceptsPending = hasPendingWatchers && !isStalled;
        if (isReportDue || acceptsPending)
        {
            Publish(next ?? new KeyChanges([], position), isReportDue, acceptsPending);
        }

        if (isReportDue)
        {
            reportedAt = now;
            reportedPosition = position;
        }

        // New clients stay pending only while the merge is stalled.
        hasPendingWatchers = hasPendingWatchers && isStalled;
    }

    public void End(KevaFailure failure, Predicate<MergeWatcher> isEnded)
    {
        foreach (var watcher in watchers.FindAll(isEnded))
        {
            watcher.ReplyTo?.Tell(new KeysWatched(null, failure));
            watcher.Channel.TryComplete();
            onEnded(watcher);
        }

        watchers.RemoveAll(isEnded);
    }

    // Clients share one batch, so that it counts once towards the limit on unread changes.
    private static KeyChanges ChangesAfter(KeyChanges next, long? known)
    {
        var overlaps = known > next.Revision || (next.Changes is [var first, ..] && first.Revision <= known);
        return overlaps
            ? new KeyChanges([.. next.Changes.Where(change => change.Revision > known)], Math.Max(next.Revision, known!.Value))
            : next;
    }

    private static void Accept(MergeWatcher watcher, KeyChanges next)
    {
        watcher.KnownRevision ??= next.Revision;
        var missed = ChangesAfter(next, watcher.KnownRevision);
        WatchBacklog.Queue.CountMissed(watcher.Channel, missed);
        watcher.ReplyTo!.Tell(new KeysWatched(missed, null));
        watcher.ReplyTo = null;
    }

    // Removes the clients that read too slowly.
    private void Publish(KeyChanges next, bool isReportDue, bool acceptsPending) => watchers.RemoveAll(watcher =>
    {
        if (watcher.IsPending && acceptsPending)
        {
            Accept(watcher, next);
        }
        else if (!watcher.IsPending && isReportDue && !watcher.Channel.TryWrite(ChangesAfter(next, watcher.KnownRevision)))
        {
            WatchBacklog.Queue.EndAsTooSlow(watcher.Channel);
            onEnded(watcher);
            return true;
        }

        return false;
    });
}
