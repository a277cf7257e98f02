using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Watching;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Merging;

/// <summary>A node's watches that no single local replica can serve. The watches of one prefix share one merge.</summary>
/// <param name="leaderWait">How long a watch waits for its groups before it begins.</param>
/// <param name="maxBytes">The limit on the changes that wait in all merges together.</param>
internal sealed class SharedWatches(MergedGroups groups, TimeSpan leaderWait, long maxBytes)
{
    // Two merges of one prefix become one when they are this close.
    private const long MaxJoinDistance = 100 * RevisionClock.PerMillisecond;

    // A running watch outlasts an election, and a replica that hangs.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    private static readonly KevaFailure TooMany = new(KevaError.Busy, "Too many clients watch this node already; watch another node.");

    private static readonly KevaFailure TooLarge = new(
        KevaError.Busy, "Too many changes wait on this node for a Raft group that lags behind; try again in a moment.");

    private readonly Dictionary<byte[], List<SharedWatch>> byPrefix = new(BytesComparer.Instance);
    private readonly Dictionary<WatchMerge, (SharedWatch Watch, long Bytes)> byMerge = [];
    private readonly Dictionary<ChannelWriter<KeyChanges>, (SharedWatch Watch, MergeWatcher Watcher)> byChannel = [];
    private readonly List<SharedWatch> dirty = [];
    private long bytes;

    public int MaxWatchers { get; init; } = KeyWatchActor.MostWatchers;

    /// <summary>The number of clients.</summary>
    public int Count => byChannel.Count;

    public void Add(WatchKeys request, IActorRef sender, TimeSpan now)
    {
        var replyTo = request.IsContinued ? null : sender;
        var watcher = new MergeWatcher(request.Watcher, now) { KnownRevision = request.Since, ReplyTo = replyTo };
        if (Count >= MaxWatchers)
        {
            watcher.ReplyTo?.Tell(new KeysWatched(null, TooMany));
            watcher.Channel.TryComplete();
            return;
        }

        Assign(watcher, request.Prefix.ToArray());
    }

    public void Remove(ChannelWriter<KeyChanges> channel)
    {
        if (byChannel.Remove(channel, out var entry))
        {
            entry.Watch.Remove(entry.Watcher);
            CloseIfUnused(entry.Watch);
        }
    }

    public void OnEvent(SubscriptionEvent message, TimeSpan now)
    {
        if (byMerge.TryGetValue(message.Subscription.Merge, out var shared))
        {
            shared.Watch.Merge.OnEvent(message.Subscription, message.Update, now);
            dirty.Add(shared.Watch);
        }
    }

    /// <summary>Call this regularly, before <see cref="Proceed"/>.</summary>
    /// <param name="checksAll">Whether to check all merges, and not only those that wait.</param>
    public void Tick(TimeSpan now, bool checksAll)
    {
        foreach (var (watch, _) in byMerge.Values.Where(entry => checksAll || entry.Watch.Merge.WaitingSince is not null))
        {
            var waited = now - watch.Merge.WaitingSince;
            if (waited > TimeSpan.Zero && watch.Watchers.Any(HasTimedOut))
            {
                watch.End(watch.Merge.TimeoutFailure, HasTimedOut);
            }

            if (checksAll)
            {
                watch.Merge.Tick(now);
            }

            dirty.Add(watch);

            bool HasTimedOut(MergeWatcher watcher) => watcher.IsPending ? now - watcher.ArrivedAt >= leaderWait : waited >= MaxWait;
        }
    }

    /// <summary>Advances all merges that have updates.</summary>
    public void Proceed(TimeSpan now)
    {
        var due = dirty.Distinct().ToArray();
        dirty.Clear();
        foreach (var watch in due.Where(watch => byMerge.ContainsKey(watch.Merge)))
        {
            watch.Proceed(now);
            if (watch.Merge.Failure is not null)
            {
                OnFailed(watch);
                continue;
            }

            var buffered = watch.Merge.Bytes;
            bytes += buffered - byMerge[watch.Merge].Bytes;
            byMerge[watch.Merge] = (watch, buffered);
            JoinAnother(watch);
            CloseIfUnused(watch);
        }

        while (bytes > maxBytes)
        {
            End(byMerge.Values.MaxBy(entry => entry.Bytes).Watch, TooLarge);
        }
    }

    public void EndAll(KevaFailure failure) => byMerge.Values.ToList().ForEach(entry => End(entry.Watch, failure));

    private static bool CanShare(WatchMerge merge) => merge is { HasBegun: true, Failure: null };

    private void Assign(MergeWatcher watcher, byte[] prefix)
    {
        byPrefix.TryAdd(prefix, []);
        var watch = byPrefix[prefix].Find(shared => shared.CanServe(watcher.KnownRevision));
        if (watch is null)
        {
            var merge = new WatchMerge(groups, prefix, watcher.KnownRevision);
            watch = new SharedWatch(merge, isFromNow: watcher.KnownRevision is null, ended => byChannel.Remove(ended.Channel));
            byPrefix[prefix].Add(watch);
            byMerge.Add(merge, (watch, 0));
        }

        watch.Add(watcher);
        byChannel[watcher.Channel] = (watch, watcher);
        dirty.Add(watch);
    }

    // The remaining clients may not need the changes that the merge lacks. Their new merges begin with the next call of Proceed.
    private void OnFailed(SharedWatch watch)
    {
        var prefix = watch.Merge.Prefix.ToArray();
        groups.AdvanceToPresent(prefix);
        Close(watch);
        foreach (var watcher in watch.Watchers)
        {
            Assign(watcher, prefix);
        }
    }

    private void JoinAnother(SharedWatch watch)
    {
        var others = byPrefix.GetAlternateLookup<ReadOnlySpan<byte>>()[watch.Merge.Prefix.Span];
        if (others.Count == 1 || !CanShare(watch.Merge) || others.Find(IsJustBehind) is not { } behind)
        {
            return;
        }

        foreach (var watcher in watch.Watchers)
        {
            byChannel[watcher.Channel] = (behind, watcher);
        }

        behind.TakeOver(watch);

        bool IsJustBehind(SharedWatch other) =>
            other != watch && CanShare(other.Merge) && watch.Merge.Position - other.Merge.Position is >= 0 and <= MaxJoinDistance;
    }

    private void End(SharedWatch watch, KevaFailure failure)
    {
        watch.End(failure, static _ => true);
        CloseIfUnused(watch);
    }

    private void CloseIfUnused(SharedWatch watch)
    {
        if (watch.Watchers.Count == 0)
        {
            Close(watch);
        }
    }

    private void Close(SharedWatch watch)
    {
        if (!byMerge.Remove(watch.Merge, out var closed))
        {
            return;
        }

        bytes -= closed.Bytes;
        watch.Merge.Close();
        var prefix = watch.Merge.Prefix.ToArray();
        byPrefix[prefix].Remove(watch);
        if (byPrefix[prefix].Count == 0)
        {
            byPrefix.Remove(prefix);
        }
    }
}
