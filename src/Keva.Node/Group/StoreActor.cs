using System.Text;
using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Group.Capacity;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Group.Expiry;
using Keva.Node.Group.Feeds;
using Keva.Node.Group.State;
using Keva.Node.Group.Watching;
using Keva.Node.Journaling;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Store.Spaces;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group;

/// <summary>The settings and dependencies of a <see cref="StoreActor"/>.</summary>
/// <param name="State">The state that was loaded from the checkpoint.</param>
/// <param name="Session">
/// Identifies this replica's gateway. Log commands that carry this id came from this node's clients, so this node answers them.
/// </param>
/// <param name="Configuration">The Raft configuration in the checkpoint.</param>
/// <param name="HistoryBytes">How many bytes of the latest changes are kept in the checkpoint.</param>
/// <param name="Clock">The time of day, for records that expire.</param>
/// <param name="Statistics">Receives the statistics.</param>
/// <param name="Observer">Inspects the state, for example in the simulator; may be null.</param>
internal sealed record StoreActorSetup(
    StateMachine State,
    ulong Session,
    ClusterConfiguration Configuration,
    ICheckpointStore Checkpoints,
    JournalSettings Settings,
    long HistoryBytes,
    TimeProvider Clock,
    ILogger Logger,
    StoreStatistics Statistics,
    INodeObserver? Observer)
{
    /// <summary>
    /// Called with the table of spaces (key prefixes with their own Raft groups) when the actor starts, and after each change of the table.
    /// The call comes before any client hears of the change.
    /// </summary>
    public required Action<SpaceTable> ShowSpaces { get; init; }

    /// <summary>The node's counter of revisions.</summary>
    public required RevisionClock Revisions { get; init; }

    /// <summary>The group's part of the node's memory.</summary>
    public required NodeMemory.Account Memory { get; init; }

    /// <summary>Gets the changes for backup directories; null if the store runs without a node.</summary>
    internal ChangeFeed? Feed { get; init; }

    /// <inheritdoc cref="KeptMoments.EmptyUntil"/>
    internal long EmptyUntil { get; init; }
}

/// <summary>
/// Owns the live state, and applies committed entries to it. Reads, checkpoints, the history and eviction each have their own class, which
/// runs inside this actor.
/// </summary>
internal sealed class StoreActor : UntypedActor, IWithTimers
{
    private const int MaxOverdueSessions = 1024;
    private const int KeysPerLogLine = 20;

    private readonly StoreActorSetup setup;
    private readonly IActorRef gateway;
    private readonly NodeMemory.Account memory;
    private readonly LeaderTimeEstimate time;
    private readonly KeptMoments moments;
    private readonly StoreReader reader;
    private readonly ChangePublisher publisher;
    private readonly CheckpointWriter checkpoints;
    private readonly StoreEviction eviction;
    private readonly ExpirySchedule expiries = new();
    private readonly OrphanScan orphans = new();
    private StateMachine state;
    private SpaceTable spaces;
    private IActorRef consensus = ActorRefs.Nobody;

    // The state was dropped, and the snapshot that replaces it is still being loaded.
    private bool isLoading;

    /// <param name="setup">The settings and dependencies.</param>
    /// <param name="gateway">The actor that answers clients.</param>
    /// <param name="watching">The actor that is notified of every change of a key.</param>
    public StoreActor(StoreActorSetup setup, IActorRef gateway, IActorRef watching)
    {
        this.setup = setup;
        this.gateway = gateway;
        state = setup.State;
        memory = setup.Memory;
        state.CountPrefixes(memory.Node.QuotaPrefixes);
        time = new LeaderTimeEstimate(setup.Clock);
        var history = new CheckpointHistory(setup.HistoryBytes, memory.Node.Budgets.SavedHistoryBytes);
        moments = new KeptMoments(history.Recent, memory, setup.Clock) { EmptyUntil = setup.EmptyUntil };
        reader = new StoreReader(history, moments, time, setup.Clock);
        publisher = new ChangePublisher(setup, history, moments, watching);
        checkpoints = new CheckpointWriter(setup, history, new CheckpointLag(setup.Settings, state.AppliedIndex), Self);
        eviction = new StoreEviction(memory, setup.Clock);
        setup.Observer?.OnStateMachine(state);
        PublishRevision();
        setup.ShowSpaces(spaces = state.Spaces);
        PublishStatistics();
        checkpoints.ResetCuts();
        publisher.Start(state);
        setup.Feed?.Restart(state);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private EntryId LastApplied => new(new LogIndex(state.AppliedIndex), new Term(state.AppliedTerm));

    protected override void OnReceive(object received)
    {
        setup.Statistics.Steps++;
        switch (received)
        {
            case ApplyEntries message: OnApply(message); break;
            case ReadKeys message: reader.Read(state, message, Sender, isLoading); break;
            case ForgetReads message: reader.Forget(message); break;
            case KeepMoment message: OnKeepMoment(message); break;
            case ExpiryTick: OnExpiryTick(); break;
            case CountOverdue message:
                Sender.Tell(new OverdueCounted(message, state.CountExpiredAt(message.Time, message.MaxCount)));
                break;
            case CheckpointTick: OnCheckpointTick(); break;
            case CheckpointWritten message: OnCheckpointWritten(message); break;
            case BringCheckpoint: checkpoints.Request(Sender); break;
            case CheckpointCut cut when isLoading: cut.Fail("the replica is loading a snapshot"); break;
            case CheckpointCut cut: checkpoints.AddCut(cut); break;
            case PrepareReplacement: checkpoints.Pause(Sender); break;
            case CheckpointWanted: checkpoints.OnMemoryPressure(); break;
            case MeasureWrites message: OnMeasureWrites(message); break;
            case FindVictims message: OnFindVictims(message); break;
            case CountEvictable: OnCountEvictable(); break;
            case FolderScan scan: OnSumFolders(scan); break;
            case FindSessionKeys: OnFindSessionKeys(); break;
            case FindOrphans message:
                Sender.Tell(orphans.Next(state, message.Main));
                break;
            case DropState: OnDropState(); break;
            case ReplaceState message: OnReplace(message); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PreStart()
    {
        var self = Self;
        memory.CheckpointWanted += () => self.Tell(CheckpointWanted.Instance, ActorRefs.NoSender);
        gateway.Tell(new CommandsApplied(LastApplied, []));
        Timers.StartPeriodicTimer("checkpoint", CheckpointTick.Instance, checkpoints.TickInterval, checkpoints.TickInterval);
        ScheduleEvictableCount();
    }

    protected override void PostStop()
    {
        checkpoints.ResetCuts();
        setup.Feed?.Close();
    }

    private void OnApply(ApplyEntries message)
    {
        consensus = Sender;
        checkpoints.Terms = message.Terms;
        var own = new List<ApplyResult>();
        var changes = new List<KeyChange>(message.Entries.Count);
        var hasExpired = false;
        var terms = (state.AppliedTerm, time.Term);
        var recorder = setup.Feed?.BeginBatch();
        foreach (ref readonly var entry in message.Entries.Entries)
        {
            // After a restart, one batch can take many seconds. The store must not look stuck meanwhile.
            setup.Statistics.Steps++;
            if (entry.Kind == EntryKind.Command)
            {
                var before = (Entry: LastApplied, Changes: changes.Count, state.Rounds.Hold);
                var result = state.ApplyRecorded(entry.Index.Value, entry.Term.Value, entry.Payload, changes, recorder);
                hasExpired |= result.Kind == CommandKind.EndDue;
                if (result.Kind == CommandKinds.Advance)
                {
                    publisher.KeepHistoryForOtherGroups(state, changes);
                }

                checkpoints.OnCommandApplied(before.Entry, entry.Payload.Length, firstChange: before.Changes, changes);
                time.OnApplied(entry.Term.Value, result.Time);
                ReportRounds(result);
                changes = before.Hold == state.Rounds.Hold ? changes : OnHoldChanged(changes, before.Changes);
                if (state.PurgedKeys.Count > 0)
                {
                    OnPurged(changes);
                    changes = [];
                }

                if (result.Origin.Session == setup.Session)
                {
                    own.EnsureCapacity(message.Entries.Count);
                    own.Add(result);
                }
                else if (result.Origin == default && result.Transaction is { } evicted)
                {
                    memory.CountEvicted(evicted.Deleted);
                }
            }
            else
            {
                state.ApplyEmpty(entry.Index.Value, entry.Term.Value);
                RecordConfiguration(entry);
            }
        }

        // The leader stops counting these entries as in flight when it hears that they are applied. So the usage must include them first.
        PublishUsage();
        PublishRevision();
        PublishChangedSpaces();
        setup.Feed?.EndBatch(state);
        gateway.Tell(new CommandsApplied(LastApplied, own));
        consensus.Tell(new EntriesApplied(LastApplied.Index, LatestMark(), state.WantedCommands));
        if (publisher.HasUnpublished(state, changes))
        {
            publisher.Publish(state, changes);
        }

        reader.ServeWaiting(state);
        var isOutdated = hasExpired || terms != (state.AppliedTerm, time.Term);
        Schedule(ExpiryTick.Instance, expiries.Schedule(state.FirstEnd, time.NowIn(state.AppliedTerm), isOutdated));
        checkpoints.OnBatchApplied();
        PublishStatistics();
        ScheduleEvictableCount();
    }

    /// <summary>
    /// The next entry may hold the keys again, so watches and waiting reads must see this very state. Returns the list for further changes.
    /// </summary>
    /// <param name="earlier">How many of the changes come from earlier entries.</param>
    private List<KeyChange> OnHoldChanged(List<KeyChange> changes, int earlier)
    {
        PublishRevision();
        PublishChangedSpaces();
        publisher.Publish(state, KeyHistory.Merge(changes.Skip(earlier), changes.Take(earlier)));
        reader.ServeHeld(state);
        return [];
    }

    /// <summary>A purge concerns all changes up to its entry, and no later ones.</summary>
    private void OnPurged(List<KeyChange> unpublished)
    {
        PublishRevision();
        PublishChangedSpaces();
        publisher.Publish(state, unpublished);
        publisher.Purge(state.PurgedKeys);
        checkpoints.OnPurged();
    }

    private void ReportRounds(in ApplyResult result)
    {
        if (result.Kind == CommandKind.EndDue)
        {
            setup.Statistics.OverdueSessions = state.OverdueSessionsAt(result.Time, MaxOverdueSessions);
        }
        else if (result.Transaction?.InDoubt is { } hold)
        {
            LogKeysInDoubt(hold);
        }
    }

    private void LogKeysInDoubt(Hold hold)
    {
        var names = hold.UserKeys.Select(Quote).Concat(hold.Prefixes.Select(prefix => $"all under {Quote(prefix)}"));
        foreach (var line in names.Chunk(KeysPerLogLine).Select(some => NameList.Join(some)))
        {
            NodeLog.HoldInDoubt(setup.Logger, line);
        }

        static string Quote(ReadOnlyMemory<byte> key) => $"'{PrintableText.Sanitize(Encoding.UTF8.GetString(key.Span))}'";
    }

    private void OnMeasureWrites(MeasureWrites message)
    {
        Growth[] growths = [.. message.Payloads.Select(payload => Growth.Measure(payload, state, memory.Node.QuotaPrefixes))];
        Sender.Tell(new WritesMeasured(growths, LastApplied.Index));
    }

    private void OnKeepMoment(KeepMoment message)
    {
        if (!isLoading)
        {
            moments.Keep(message, state.Spaces);
        }
    }

    private void OnSumFolders(FolderScan scan)
    {
        if (isLoading)
        {
            Sender.Tell(FolderSums.Unavailable);
        }
        else if (scan.NextWait(state) is { } wait)
        {
            Timers.StartSingleTimer(scan, scan, wait, Sender);
        }
        else if (scan.Continue(state, moments) is { } sums)
        {
            Sender.Tell(sums);
        }
        else
        {
            Self.Forward(scan);
        }
    }

    private void OnFindVictims(FindVictims message)
    {
        if (eviction.FindVictims(state, message) is { } victims)
        {
            Sender.Tell(victims);
        }
        else
        {
            // Continue after the messages that have arrived in the meantime.
            Self.Forward(message);
        }
    }

    private void ScheduleEvictableCount() => Schedule(CountEvictable.Instance, eviction.ScheduleCount(spaces));

    private void Schedule(object message, TimeSpan? delay)
    {
        if (delay is not null)
        {
            Timers.StartSingleTimer(message, message, delay.Value);
        }
    }

    private void OnCountEvictable()
    {
        if (eviction.ContinueCount(state, time.NowIn(state.AppliedTerm)) is { } counted)
        {
            memory.Evictable = counted;
        }
        else
        {
            Self.Tell(CountEvictable.Instance);
        }
    }

    private void OnFindSessionKeys() => Sender.Tell(
        new SessionKeys([.. state.KeysOfSessions().Where(key => !SystemKeys.Contains(key.Span)).Take(FindSessionKeys.MaxCount)]));

    private void PublishRevision()
    {
        setup.Revisions.AdvanceTo(state.Revision);
        setup.Statistics.Rounds = state.Rounds;
        if (memory.Group == GroupId.Zero)
        {
            setup.Revisions.MainRevision = state.Revision;
        }
    }

    private void PublishChangedSpaces()
    {
        if (!ReferenceEquals(spaces, state.Spaces))
        {
            setup.ShowSpaces(spaces = state.Spaces);
        }
    }

    private void OnExpiryTick()
    {
        var (isDue, wait) = expiries.Check(state.FirstEnd, time.NowIn(state.AppliedTerm));
        if (isDue)
        {
            consensus.Tell(EndDueRecords.Instance);
        }

        Schedule(ExpiryTick.Instance, wait);
    }

    private void RecordConfiguration(in LogEntry entry)
    {
        if (entry.Kind == EntryKind.Configuration)
        {
            var isReadable = ClusterConfigurationCodec.TryDecode(entry.Payload.Span, out var configuration);
            Invariant.Check(isReadable, "a configuration entry holds a configuration");
            checkpoints.Configuration = configuration;
        }
    }

    private StateHashMark LatestMark() =>
        state.LatestMark is { } mark ? new StateHashMark(new LogIndex(mark.Index), mark.Hash) : StateHashMark.None;

    private void OnCheckpointTick()
    {
        publisher.Publish(state, []);
        moments.Tick();
        setup.Feed?.Tick();
        eviction.Tick(state.Revision);
        ScheduleEvictableCount();
        checkpoints.Tick();
    }

    private void OnCheckpointWritten(CheckpointWritten message)
    {
        checkpoints.OnWritten(message.Problem, consensus);
        PublishStatistics();
        checkpoints.NotifyWaiters(message.Problem);
    }

    private void OnDropState()
    {
        // The statistics and the table of spaces keep showing the old state, because nobody may see an empty one.
        isLoading = true;
        state.Discard();
        moments.Restart(state.Revision);
        eviction.ClearCandidates();
        gateway.Tell(StateDropped.Instance);
        Sender.Tell(StateDropped.Instance);
    }

    private void OnReplace(ReplaceState message)
    {
        if (message.State is null)
        {
            checkpoints.Resume();
            return;
        }

        state = message.State;
        state.CountPrefixes(memory.Node.QuotaPrefixes);
        setup.Observer?.OnStateMachine(state);
        checkpoints.OnReplaced(state, message.Configuration!);
        isLoading = false;
        PublishRevision();
        PublishChangedSpaces();
        gateway.Tell(new StateReplaced(LastApplied));
        checkpoints.ResetCuts();
        publisher.Start(state);
        setup.Feed?.Restart(state);
        Schedule(ExpiryTick.Instance, expiries.Check(state.FirstEnd, time.NowIn(state.AppliedTerm)).Wait);
        reader.ServeWaiting(state);
        reader.ServeHeld(state);
        checkpoints.Resume();
        PublishStatistics();
        ScheduleEvictableCount();
        Sender.Tell(SnapshotInstalled.Instance);
    }

    private void PublishStatistics()
    {
        setup.Statistics.Publish(state, checkpoints.CheckpointedIndex, reader.WaitingCount);
        PublishUsage();
        checkpoints.PublishLogSize();
    }

    private void PublishUsage()
    {
        memory.UsedBytes = state.UsedBytes;
        for (var quota = 0; quota < state.PrefixBytes.Length; quota++)
        {
            memory.QuotaBytes[quota] = state.PrefixBytes[quota];
        }
    }

    private sealed record CheckpointWanted
    {
        public static readonly CheckpointWanted Instance = new();
    }

    private sealed record CountEvictable
    {
        public static readonly CountEvictable Instance = new();
    }

    private sealed record ExpiryTick
    {
        public static readonly ExpiryTick Instance = new();
    }

    private sealed record CheckpointTick
    {
        public static readonly CheckpointTick Instance = new();
    }
}
