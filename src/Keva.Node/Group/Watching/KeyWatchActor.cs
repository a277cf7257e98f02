using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Base.Messages;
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
public sealed class KeyWatchActor : UntypedActor, IWithTimers
{
    /// <summary>How many watchers a node may have at a time.</summary>
    public const int MostWatchers = 10_000;

    /// <summary>
    /// The actor sends the latest revision to all watchers whenever the new changes add up to 1/PartsOfHistory of the history's capacity.
    /// Even watchers whose keys have not changed get this update. A watcher that reconnects resumes from the last revision that it got, and
    /// these updates keep that revision recent enough to be in the history.
    /// </summary>
    private const int PartsOfHistory = 8;

    /// <summary>Watchers get the latest revision at least this often. The message also shows them that the node is alive.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(10);

    /// <summary>
    /// When the history fills quickly, the actor still waits at least this long before it sends the latest revision to all watchers again.
    /// Sending the revision to 10,000 watchers once a second takes a fifth of one CPU core.
    /// </summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromSeconds(1);

    private readonly KeyHistory history;
    private readonly KeyWatchers watchers = new();
    private readonly OrderedDictionary<ChannelWriter<KeyChanges>, AwaitRevision> awaited = [];
    private readonly StoreStatistics statistics;

    // The value of history.BytesAdded when the latest revision was last sent to all watchers.
    private long bytesWhenTold;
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
            case AskWatchProgress: Sender.Tell(new RangeOutcome(null, Revision: history.Revision)); break;
            case SilenceIsLong: TellRevision(); break;
            case PauseIsOver: TellRevisionIfHistoryMoves(); break;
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
        Tell(message.Changes, message.Revision);
        for (var i = awaited.Count - 1; i >= 0; i--)
        {
            OnAwait(awaited.GetAt(i).Value);
        }

        TellRevisionIfHistoryMoves();
        ShowStatistics();
    }

    private void OnAwait(AwaitRevision message)
    {
        if (history.Revision < message.Revision)
        {
            awaited[message.Watcher] = message;
            return;
        }

        awaited.Remove(message.Watcher);
        watchers.TellRevision(message.Prefix, message.Watcher, history.Revision);
    }

    private void OnUnwatch(UnwatchKeys message)
    {
        awaited.Remove(message.Watcher);
        watchers.Remove(message.Prefix, message.Watcher);
        ShowStatistics();
    }

    private void Tell(IReadOnlyList<KeyChange> changes, long revision)
    {
        for (var i = 0; i < changes.Count; i++)
        {
            if (changes[i].IsSummary)
            {
                TellAroundSummaries(changes, changes[i].Revision, revision);
                return;
            }

            var moved = MovedKeys.LeavingWith(changes[i]);
            var slice = SliceEvent.Of(changes[i]);
            if (!moved.IsEmpty || slice is { ClosedAt: null })
            {
                watchers.Tell([.. changes.Take(i)], changes[i].Revision);
                watchers.CompleteMoved(prefix => slice?.Concerns(prefix) ?? MovedKeys.Overlap(prefix, moved.Span), changes[i].Revision);
                Tell([.. changes.Skip(i + 1)], revision);
                return;
            }
        }

        watchers.Tell(changes, revision);
    }

    // The watchers of summarized keys cannot get the whole revision, so they must get no part of it.
    private void TellAroundSummaries(IReadOnlyList<KeyChange> changes, long summarized, long revision)
    {
        watchers.Tell([.. changes.TakeWhile(change => change.Revision < summarized)], summarized - 1);
        foreach (var summary in changes.Where(change => change.IsSummary && change.Revision == summarized))
        {
            watchers.CompleteConcerned(summary.Record.Key);
        }

        Tell([.. changes.Where(change => change.Revision > summarized || (change.Revision == summarized && !change.IsSummary))], revision);
    }

    private void OnWatch(WatchKeys message)
    {
        if (watchers.Count >= MostWatchers)
        {
            Sender.Tell(new KeysWatched(
                null, new KevaFailure(KevaError.Busy, $"{MostWatchers} clients watch this node already; watch another node.")));
            return;
        }

        var hasKeys = !spaces.AwaitsMove(message.NeedsLayout) && spaces.ServesWatch(message.Prefix, message.IsOfKey);
        if (message.FollowsAllGroups ? spaces.IsInRepair : !hasKeys)
        {
            Sender.Tell(new KeysWatched(null, KevaFailure.Elsewhere));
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
        ShowStatistics();
        if (!Timers.IsTimerActive(SilenceIsLong.Instance))
        {
            Timers.StartPeriodicTimer(SilenceIsLong.Instance, SilenceIsLong.Instance, MaxSilence, MaxSilence);
        }
    }

    private void TellRevisionIfHistoryMoves()
    {
        if (watchers.Count > 0
            && history.BytesAdded - bytesWhenTold >= history.MaxBytes / PartsOfHistory
            && !Timers.IsTimerActive(PauseIsOver.Instance))
        {
            TellRevision();
            Timers.StartSingleTimer(PauseIsOver.Instance, PauseIsOver.Instance, ShortestPause);
        }
    }

    private void TellRevision()
    {
        bytesWhenTold = history.BytesAdded;
        watchers.TellRevision(history.Revision);
    }

    private void ShowStatistics()
    {
        statistics.ShowWatching(watchers.Count, history.Count, history.Bytes);
        if (watchers.Count == 0)
        {
            Timers.Cancel(SilenceIsLong.Instance);
        }
    }

    private sealed record SilenceIsLong
    {
        public static readonly SilenceIsLong Instance = new();
    }

    private sealed record PauseIsOver
    {
        public static readonly PauseIsOver Instance = new();
    }
}
