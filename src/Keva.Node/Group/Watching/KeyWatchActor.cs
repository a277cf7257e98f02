using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Group.Watching;
using Keva.Node.Platform.Memory;
using Keva.Node.State;
using Keva.Store;
using Keva.Store.Layouts;

namespace Keva.Node.Watching;

/// <summary>
/// Reports changes of keys to watchers, and keeps the latest changes. The actor reports what this node has applied, so it works without a
/// leader, too.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KeyWatchActor : UntypedActor, IWithTimers
{
    /// <summary>How many watchers a node may have at a time.</summary>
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

    private readonly KeyHistory history;
    private readonly KeyWatchers watchers = new();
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

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case HistoryBegins message: OnHistoryBegins(message); break;
            case KeysChanged message: OnKeysChanged(message); break;
            case WatchKeys message: OnWatch(message); break;
            case UnwatchKeys message: OnUnwatch(message); break;
            case AwaitRevision message: OnAwait(message); break;
            case GetWatchProgress: Sender.Tell(new RangeOutcome(null, Revision: history.Revision)); break;
            case EndWatches: watchers.Complete(); break;
            case ProgressDue: NotifyProgress(); break;
            case ThrottleEnded: NotifyProgressIfDue(); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PostStop() => watchers.Complete();

    private void OnHistoryBegins(HistoryBegins message)
    {
        // The store has just started or loaded a snapshot, so this node does not know which changes the watchers have missed. End their
        // watches, so that the watchers start new ones.
        watchers.Complete();
        history.Begin(message.Revision, message.Before);
        spaces = message.Spaces;
    }

    private void OnKeysChanged(KeysChanged message)
    {
        history.MaxBytes = message.HistoryBytes ?? history.MaxBytes;
        history.Add(message.Changes, message.Revision, message.HistoryShare);
        spaces = message.Spaces;
        Notify(message.Changes, message.Revision);
        for (var i = awaited.Count - 1; i >= 0; i--)
        {
            OnAwait(awaited.GetAt(i).Value);
        }

        NotifyProgressIfDue();
        PublishStatistics();
    }

    private void OnAwait(AwaitRevision message)
    {
        if (history.Revision < message.Revision)
        {
            awaited[message.Watcher] = message;
            return;
        }

        awaited.Remove(message.Watcher);
        watchers.NotifyProgress(message.Prefix, message.Watcher, history.Revision);
    }

    private void OnUnwatch(UnwatchKeys message)
    {
        awaited.Remove(message.Watcher);
        watchers.Remove(message.Prefix, message.Watcher);
        PublishStatistics();
    }

    private void Notify(IReadOnlyList<KeyChange> changes, long revision)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes[i].IsSummary)
            {
                NotifyAroundSummaries(changes, changes[i].Revision, revision);
                return;
            }

            var moved = MovedKeys.LeavingWith(changes[i]);
            var slice = SliceEvent.FromChange(changes[i]);
            if (!moved.IsEmpty || slice is { ClosedAt: null })
            {
                watchers.Notify([.. changes.Take(i)], changes[i].Revision);
                watchers.CompleteMoved(prefix => slice?.Affects(prefix) ?? MovedKeys.Overlap(prefix, moved.Span), changes[i].Revision);
                Notify([.. changes.Skip(i + 1)], revision);
                return;
            }
        }

        watchers.Notify(changes, revision);
    }

    // The watchers of summarized keys cannot get the whole revision, so they must get no part of it.
    private void NotifyAroundSummaries(IReadOnlyList<KeyChange> changes, long summarized, long revision)
    {
        watchers.Notify([.. changes.TakeWhile(change => change.Revision < summarized)], summarized - 1);
        foreach (var summary in changes.Where(change => change.IsSummary && change.Revision == summarized))
        {
            watchers.CompleteAffected(summary.Record.Key);
        }

        Notify(
            [.. changes.Where(change => change.Revision > summarized || (change.Revision == summarized && !change.IsSummary))], revision);
    }

    private void OnWatch(WatchKeys message)
    {
        if (watchers.Count >= MostWatchers)
        {
            Sender.Tell(new KeysWatched(
                null, new KevaFailure(KevaError.Busy, $"{MostWatchers} clients watch this node already; watch another node.")));
            return;
        }

        var hasKeys = !spaces.AwaitsMove(message.NeedsLayout) && spaces.ServesWatch(message.Prefix, message.IsSingleKey);
        if (message.FollowsAllGroups ? spaces.IsInRepair : !hasKeys)
        {
            Sender.Tell(new KeysWatched(null, KevaFailure.WrongGroup));
            return;
        }

        var since = message.Since ?? history.Revision;
        var missed = message.FollowsAllGroups ? history.OwnSince(since, message.Prefix, spaces) : history.Since(since, message.Prefix);
        if (missed is null)
        {
            Sender.Tell(new KeysWatched(null, new KevaFailure(
                KevaError.Compacted,
                $"This node keeps changes only since revision {history.From}; "
                + "list the keys again, and watch from the revision of that list.")
            {
                Revision = history.From,
            }));
            return;
        }

        watchers.Add(message.Prefix, message.Watcher);
        var first = new KeyChanges(missed, Math.Max(history.Revision, message.Since ?? 0));
        WatchBacklog.Queue.CountMissed(message.Watcher, first);
        Sender.Tell(new KeysWatched(first, null));
        PublishStatistics();
        if (!Timers.IsTimerActive(ProgressDue.Instance))
        {
            Timers.StartPeriodicTimer(ProgressDue.Instance, ProgressDue.Instance, MaxProgressInterval, MaxProgressInterval);
        }
    }

    private void NotifyProgressIfDue()
    {
        if (watchers.Count > 0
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
    }

    private void PublishStatistics()
    {
        statistics.PublishWatches(watchers.Count, history.Count, history.Bytes);
        if (watchers.Count == 0)
        {
            Timers.Cancel(ProgressDue.Instance);
        }
    }

    private sealed record ProgressDue
    {
        public static readonly ProgressDue Instance = new();
    }

    private sealed record ThrottleEnded
    {
        public static readonly ThrottleEnded Instance = new();
    }
}
