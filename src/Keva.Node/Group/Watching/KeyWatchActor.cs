using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Memory;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Group.Watching;

/// <summary>
/// Reports changes of keys to watchers, and keeps the latest changes. The actor reports what this node has applied, so it works without a
/// leader, too.
/// </summary>
internal sealed class KeyWatchActor : UntypedActor, IWithTimers
{
    /// <summary>How many watchers a node takes at least.</summary>
    public const int MostWatchers = 10_000;

    /// <summary>
    /// The actor sends the latest revision to all watchers whenever the new changes add up to 1/ProgressSteps of the history's capacity.
    /// Even watchers whose keys have not changed get this update. A watcher that reconnects resumes from the last revision that it got, and
    /// these updates keep that revision recent enough to be in the history.
    /// </summary>
    private const int ProgressSteps = 8;

    /// <summary>Watchers get the latest revision at least this often. The message also shows them that the node is alive.</summary>
    private static readonly TimeSpan MaxProgressInterval = TimeSpan.FromSeconds(10);

    /// <summary>
    /// When the history fills quickly, the actor still waits at least this long before it sends the latest revision to all watchers again.
    /// Sending the revision to 10,000 watchers once a second takes a fifth of one CPU core.
    /// </summary>
    private static readonly TimeSpan MinProgressInterval = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxWaitForHold = TimeSpan.FromSeconds(3);

    private readonly KeyHistory history;
    private readonly KeyWatchers watchers = new();
    private readonly PausedWatchers paused = new();
    private readonly OrderedDictionary<ChannelWriter<KeyChanges>, AwaitRevision> awaited = [];
    private readonly StoreStatistics statistics;

    // The value of history.BytesAdded when the latest revision was last sent to all watchers.
    private long bytesAtProgress;
    private SpaceTable spaces = SpaceTable.Empty;

    public KeyWatchActor(long historyBytes, StoreStatistics statistics)
    {
        this.statistics = statistics;
        history = new KeyHistory(historyBytes);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc cref="MemoryBudgets.MaxWatchersOfGroup"/>
    internal int MaxWatchers { get; init; } = MostWatchers;

    private int Count => watchers.Count + paused.Count;

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case HistoryBegins message: OnHistoryBegins(message); break;
            case KeysChanged message: OnKeysChanged(message); break;
            case KeysPurged message: history.Purge(message.Keys); break;
            case WatchKeys message: OnWatch(message, Sender); break;
            case UnwatchKeys message: OnUnwatch(message); break;
            case AwaitRevision message: OnAwait(message); break;
            case GetWatchProgress: Sender.Tell(new RangeOutcome(null, Revision: history.Revision)); break;
            case EndWatches: EndAll(); break;
            case HoldTimedOut:
                RefuseDeferred(KevaFailure.StillHeld);
                break;
            case ProgressDue: NotifyProgress(); break;
            case ThrottleEnded: NotifyProgressIfDue(); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PostStop() => EndAll();

    private void OnHistoryBegins(HistoryBegins message)
    {
        // The store has just started or loaded a snapshot, so this node does not know which changes the watchers have missed. End their
        // watches, so that the watchers start new ones.
        EndAll();
        history.Begin(message.Revision, message.Before);
        paused.Begin(message.Hold, isNew: false);
        spaces = message.Spaces;
    }

    private void OnKeysChanged(KeysChanged message)
    {
        history.MaxBytes = message.HistoryBytes ?? history.MaxBytes;
        history.Add(message.Changes, message.Revision, message.HistoryShare);
        spaces = message.Spaces;
        Notify(watchers, message.Changes, message.Revision);
        FollowHold(message);
        for (var i = awaited.Count - 1; i >= 0; i--)
        {
            OnAwait(awaited.GetAt(i).Value);
        }

        NotifyProgressIfDue();
        PublishStatistics();
    }

    private void FollowHold(KeysChanged message)
    {
        if (message.Hold != paused.Hold)
        {
            Notify(paused.Watchers, paused.ChangesWith(message.Changes), message.Revision);
            paused.Watchers.MoveTo(watchers, static _ => true);
            paused.Begin(message.Hold, isNew: true);
            watchers.MoveTo(paused.Watchers, paused.Covers);
            Timers.Cancel(HoldTimedOut.Instance);
            paused.TakeDeferred().ForEach(one => OnWatch(one.Request, one.Sender));
        }
        else if (message.Hold is not null)
        {
            paused.Withhold(message.Changes, history.MaxBytes);
        }
    }

    /// <summary>Where the watchers of the prefix are, and up to which revision its changes are complete.</summary>
    private (KeyWatchers Watchers, long Revision) PositionOf(ReadOnlyMemory<byte> prefix) =>
        paused.Covers(prefix) ? (paused.Watchers, paused.Hold!.Revision) : (watchers, history.Revision);

    private void RefuseDeferred(KevaFailure failure) =>
        paused.TakeDeferred().ForEach(one => one.Sender.Tell(new KeysWatched(null, failure)));

    private void EndAll()
    {
        watchers.Complete();
        paused.Watchers.Complete();
        RefuseDeferred(KevaFailure.Held);
    }

    private void OnAwait(AwaitRevision message)
    {
        var (targets, reached) = PositionOf(message.Prefix);
        if (reached < message.Revision)
        {
            awaited[message.Watcher] = message;
            return;
        }

        awaited.Remove(message.Watcher);
        targets.NotifyProgress(message.Prefix, message.Watcher, reached);
    }

    private void OnUnwatch(UnwatchKeys message)
    {
        awaited.Remove(message.Watcher);
        watchers.Remove(message.Prefix, message.Watcher);
        paused.Remove(message);
        PublishStatistics();
    }

    private static void Notify(KeyWatchers targets, IReadOnlyList<KeyChange> changes, long revision)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes[i].IsSummary)
            {
                NotifyAroundSummaries(targets, changes, changes[i].Revision, revision);
                return;
            }

            var moved = MovedKeys.LeavingWith(changes[i]);
            var slice = SliceEvent.FromChange(changes[i]);
            if (!moved.IsEmpty || slice is { ClosedAt: null })
            {
                targets.Notify([.. changes.Take(i)], changes[i].Revision);
                targets.CompleteMoved(prefix => slice?.Affects(prefix) ?? MovedKeys.Overlap(prefix, moved.Span), changes[i].Revision);
                Notify(targets, [.. changes.Skip(i + 1)], revision);
                return;
            }
        }

        targets.Notify(changes, revision);
    }

    // The watchers of summarized keys cannot get the whole revision, so they must get no part of it.
    private static void NotifyAroundSummaries(KeyWatchers targets, IReadOnlyList<KeyChange> changes, long summarized, long revision)
    {
        targets.Notify([.. changes.TakeWhile(change => change.Revision < summarized)], summarized - 1);
        foreach (var summary in changes.Where(change => change.IsSummary && change.Revision == summarized))
        {
            targets.CompleteAffected(summary.Record.Key);
        }

        Notify(
            targets,
            [.. changes.Where(change => change.Revision > summarized || (change.Revision == summarized && !change.IsSummary))], revision);
    }

    private void OnWatch(WatchKeys message, IActorRef sender)
    {
        if (Count >= MaxWatchers)
        {
            sender.Tell(new KeysWatched(
                null, new KevaFailure(KevaError.Busy, $"{MaxWatchers} clients watch this node already; watch another node.")));
            return;
        }

        var hasKeys = !spaces.AwaitsMove(message.NeedsLayout) && spaces.ServesWatch(message.Prefix, message.IsSingleKey);
        if (message.FollowsAllGroups ? spaces.IsInRepair : !hasKeys)
        {
            sender.Tell(new KeysWatched(null, KevaFailure.WrongGroup));
            return;
        }

        if (paused.TryDefer(message, sender))
        {
            if (!Timers.IsTimerActive(HoldTimedOut.Instance))
            {
                Timers.StartSingleTimer(HoldTimedOut.Instance, HoldTimedOut.Instance, MaxWaitForHold);
            }

            return;
        }

        var since = message.Since ?? history.Revision;
        var missed = message.FollowsAllGroups ? history.OwnSince(since, message.Prefix, spaces) : history.Since(since, message.Prefix);
        if (missed is null)
        {
            sender.Tell(new KeysWatched(null, CompactedSince(since)));
            return;
        }

        var (targets, reached) = PositionOf(message.Prefix);
        targets.Add(message.Prefix, message.Watcher);
        var complete = reached < history.Revision ? [.. missed.TakeWhile(change => change.Revision <= reached)] : missed;
        var first = new KeyChanges(complete, Math.Max(reached, message.Since ?? 0));
        WatchBacklog.Queue.CountMissed(message.Watcher, first);
        sender.Tell(new KeysWatched(first, null));
        PublishStatistics();
        if (!Timers.IsTimerActive(ProgressDue.Instance))
        {
            Timers.StartPeriodicTimer(ProgressDue.Instance, ProgressDue.Instance, MaxProgressInterval, MaxProgressInterval);
        }
    }

    private KevaFailure CompactedSince(long since)
    {
        var reason = since < history.From
            ? $"This node keeps changes only since revision {history.From}"
            : $"Some of these keys were purged or moved, so this node lacks changes after revision {since}";
        return new KevaFailure(KevaError.Compacted, $"{reason}; list the keys again, and watch from the revision of that list.")
        {
            Revision = history.From,
        };
    }

    private void NotifyProgressIfDue()
    {
        if (Count > 0
            && history.BytesAdded - bytesAtProgress >= history.MaxBytes / ProgressSteps
            && !Timers.IsTimerActive(ThrottleEnded.Instance))
        {
            NotifyProgress();
            Timers.StartSingleTimer(ThrottleEnded.Instance, ThrottleEnded.Instance, MinProgressInterval);
        }
    }

    private void NotifyProgress()
    {
        bytesAtProgress = history.BytesAdded;
        watchers.NotifyProgress(history.Revision);
        paused.Watchers.NotifyProgress(paused.Hold?.Revision ?? history.Revision);
    }

    private void PublishStatistics()
    {
        statistics.PublishWatches(Count, history.Count, history.Bytes);
        statistics.IsWatched = Count > watchers.CountOf(SystemKeys.Tokens.Span);
        if (Count == 0)
        {
            Timers.Cancel(ProgressDue.Instance);
        }
    }

    private sealed record ProgressDue
    {
        public static readonly ProgressDue Instance = new();
    }

    private sealed record HoldTimedOut
    {
        public static readonly HoldTimedOut Instance = new();
    }

    private sealed record ThrottleEnded
    {
        public static readonly ThrottleEnded Instance = new();
    }
}
