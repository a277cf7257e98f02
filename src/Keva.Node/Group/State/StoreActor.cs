using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Base.Contracts;
using Keva.Node.Base.Messages;
using Keva.Node.Consensus;
using Keva.Node.Group.Capacity;
using Keva.Node.Group.State;
using Keva.Node.Hosting;
using Keva.Node.Journaling;
using Keva.Node.Platform.Memory;
using Keva.Node.Watching;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Checkpoints;
using Keva.Store.Commands;
using Keva.Store.Ranges;
using Microsoft.Extensions.Logging;

namespace Keva.Node.State;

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
public sealed record StoreActorSetup(
    StateMachine State,
    ulong Session,
    ClusterConfiguration Configuration,
    ICheckpointStore Checkpoints,
    JournalSettings Settings,
    long HistoryBytes,
    TimeProvider Clock,
    ILogger Logger,
    StoreStatistics Statistics,
    INodeObserver? Observer = null)
{
    /// <summary>
    /// Called with the table of spaces (key prefixes with their own Raft groups) when the actor starts, and after each change of the table.
    /// The call comes before any client hears of the change.
    /// </summary>
    public Action<SpaceTable> ShowSpaces { get; init; } = static _ => { };

    /// <summary>The node's counter of revisions.</summary>
    internal RevisionClock Revisions { get; init; } = new(Clock);

    /// <summary>The group's part of the node's memory.</summary>
    internal NodeMemory.Account Memory { get; init; } = NodeMemory.Account.Alone();
}

/// <summary>
/// Owns the live state. Applies committed entries, serves each read once the state has reached the index that the read needs, and writes
/// changes to the checkpoint in the background.
/// </summary>
public sealed class StoreActor : UntypedActor, IWithTimers
{
    /// <summary>
    /// At least this many times per checkpoint interval, the actor checks whether it is time to write the checkpoint. If the interval is
    /// long, the actor makes more checks, so that it quickly notices when clients stop writing.
    /// </summary>
    private const int FewestLooksPerInterval = 6;

    // One scan for keys to evict picks this fraction of the limit.
    private const int ScansPerLimit = 32;

    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    private readonly StoreActorSetup setup;
    private readonly IActorRef gateway;
    private readonly IActorRef watching;
    private readonly PriorityQueue<(ReadKeys Read, IActorRef Reader), long> waitingReads = new();
    private readonly DueExpiries expiries = new();
    private readonly TimeOfTerm time;
    private readonly CheckpointHistory history;
    private readonly ChangesSince changesSince;
    private readonly CheckpointWaits waits = new();
    private readonly CheckpointCuts cuts;
    private readonly CheckpointLag lag;
    private readonly NodeMemory.Account memory;
    private readonly EvictableCount evictable;
    private EvictionCandidates candidates;
    private StateMachine state;
    private SpaceTable spaces;
    private ClusterConfiguration configuration;
    private IActorRef consensus = ActorRefs.Nobody;
    private IActorRef? replacer;
    private CheckpointDelta? delta;
    private int looksPerInterval;
    private int looksSincePass;
    private long appliedAtLastLook;
    private long revisionAtLastLook = long.MaxValue;
    private long publishedRevision;
    private bool preparingReplacement;

    // The state was dropped, and the snapshot that replaces it is still being loaded.
    private bool isLoading;

    // The last write of the checkpoint failed, for example because the disk is full. The next attempt starts only at the next periodic
    // check, even if the log grows quickly in the meantime.
    private bool isPostponed;

    /// <param name="setup">The settings and dependencies.</param>
    /// <param name="gateway">The actor that answers clients.</param>
    /// <param name="watching">The actor that is told of every change of a key.</param>
    public StoreActor(StoreActorSetup setup, IActorRef gateway, IActorRef watching)
    {
        this.setup = setup;
        this.gateway = gateway;
        this.watching = watching;
        time = new TimeOfTerm(setup.Clock);
        state = setup.State;
        configuration = setup.Configuration;
        setup.Observer?.OnStateMachine(state);
        memory = setup.Memory;
        ShowRevision();
        setup.ShowSpaces(spaces = state.Spaces);
        lag = new CheckpointLag(setup.Settings, state.AppliedIndex);
        candidates = new EvictionCandidates(memory.Node.Budgets.EvictPrefixes);
        evictable = new EvictableCount(memory.Node.Budgets.EvictPrefixes);
        ShowStatistics();
        history = new CheckpointHistory(setup.HistoryBytes, memory.Node.Budgets.SavedHistoryBytes);
        changesSince = history.Since;
        cuts = new CheckpointCuts(setup.Checkpoints, history.Recent, lag);
        BeginHistory();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private EntryId LastApplied => new(new LogIndex(state.AppliedIndex), new Term(state.AppliedTerm));

    protected override void OnReceive(object received)
    {
        switch (received)
        {
            case ApplyEntries message: OnApply(message); break;
            case ReadKeys message: OnRead(message); break;
            case ForgetReads message: OnForget(message); break;
            case LookAtExpiries: OnLookAtExpiries(); break;
            case CountOverdue message: Sender.Tell(new OverdueCounted(message, state.CountDueAt(message.Time, message.Most))); break;
            case LookAtCheckpoint: OnLookAtCheckpoint(); break;
            case CheckpointWritten message: OnCheckpointWritten(message); break;
            case BringCheckpoint: OnBringCheckpoint(); break;
            case CheckpointCut message: OnCut(message); break;
            case PrepareReplacement: OnPrepareReplacement(); break;
            case CheckpointWanted: BeginCheckpointUnlessPostponed(); break;
            case WeighWrites message: OnWeigh(message); break;
            case FindVictims message: OnFindVictims(message); break;
            case CountEvictable: OnCountEvictable(); break;
            case FindSessionKeys: OnFindSessionKeys(); break;
            case DropState: OnDropState(); break;
            case ReplaceState message: OnReplace(message); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PreStart()
    {
        var self = Self;
        memory.AskForCheckpoint = () => self.Tell(CheckpointWanted.Instance, ActorRefs.NoSender);
        gateway.Tell(new CommandsApplied(LastApplied, []));
        var interval = setup.Settings.CheckpointInterval;
        looksPerInterval = Math.Max(FewestLooksPerInterval, (int)Math.Ceiling(interval / MaxPause));
        var pause = interval / looksPerInterval;
        Timers.StartPeriodicTimer("checkpoint", LookAtCheckpoint.Instance, pause, pause);
        PlanCountOfEvictable();
    }

    protected override void PostStop() => cuts.Reset(publishedRevision);

    private void OnApply(ApplyEntries message)
    {
        consensus = Sender;
        var own = new List<ApplyResult>();
        var changes = new List<KeyChange>();
        var hasExpired = false;
        var terms = (state.AppliedTerm, time.Term);
        foreach (ref readonly var entry in message.Entries.Entries)
        {
            if (entry.Kind == EntryKind.Command)
            {
                lag.OnApplied(entry.Payload.Length);
                var before = (Entry: LastApplied, Changes: changes.Count);
                var result = state.Apply(entry.Index.Value, entry.Term.Value, entry.Payload, changes);
                hasExpired |= result.Kind == CommandKind.EndDue;
                if (result.Kind == CommandKinds.Advance)
                {
                    KeepPastForOtherGroups(changes);
                }

                if (changes.Count > before.Changes)
                {
                    cuts.OnChanged(before.Entry, state.Revision, setup.Revisions.IsInUse);
                }

                cuts.TakeDue(state, configuration, changes);
                time.OnApplied(entry.Term.Value, result.Time);
                if (result.Origin.Session == setup.Session)
                {
                    own.Add(result);
                }
                else if (result.Origin == default && result.Transaction is { } eviction)
                {
                    memory.CountEvicted(eviction.Deleted);
                }
            }
            else
            {
                state.ApplyEmpty(entry.Index.Value, entry.Term.Value);
                NoteConfiguration(entry);
            }
        }

        // The leader stops counting these entries as under way when it hears that they are applied. So the use must include them first.
        memory.UsedBytes = state.UsedBytes;
        ShowRevision();
        ShowChangedSpaces();
        gateway.Tell(new CommandsApplied(LastApplied, own));
        consensus.Tell(new EntriesApplied(LastApplied.Index, LatestMark(), state.WantedCommands));
        if (changes.Count > 0 || state.Revision > publishedRevision)
        {
            Publish(changes);
        }

        ServeWaitingReads();
        var isOutdated = hasExpired || terms != (state.AppliedTerm, time.Term);
        LookAtExpiriesAfter(expiries.Plan(state.FirstEnd, time.NowIn(state.AppliedTerm), isOutdated));
        CheckpointIfDue();
        ShowStatistics();
        PlanCountOfEvictable();
    }

    private void CheckpointIfDue()
    {
        lag.OnChanged(state);
        ServeCuts();
        if (lag.IsLong(state))
        {
            BeginCheckpointUnlessPostponed();
        }
    }

    /// <param name="changes">The new changes. If there are none, the histories only shrink to their share of the node's memory.</param>
    private void Publish(List<KeyChange> changes)
    {
        var share = memory.ShareOfHistory(history.Bytes, history.MaxBytes);

        // A change of a session takes a revision, but no watcher hears of it. The watches must still advance.
        if (changes.Count > 0 || state.Revision > publishedRevision || history.Bytes > share)
        {
            publishedRevision = state.Revision;
            history.Add(changes, state.Revision, share);
            watching.Tell(new KeysChanged(changes, state.Revision)
            {
                HistoryBytes = history.MaxBytes,
                HistoryShare = share,
                Spaces = state.Spaces,
            });
        }
    }

    private void OnWeigh(WeighWrites message) =>
        Sender.Tell(new WritesWeighed([.. message.Payloads.Select(payload => Growth.Of(payload, state))]));

    private void OnFindVictims(FindVictims message)
    {
        if (candidates.Take(state, message.Bytes, memory.Node.Budgets.MaxDataBytes / ScansPerLimit) is { } deletions)
        {
            foreach (var victim in deletions.SelectMany(deletion => deletion.If))
            {
                memory.CountVictim(isNew: victim.Revision > revisionAtLastLook);
            }

            Sender.Tell(new VictimsFound([.. deletions.Select(deletion => deletion.Encode(default))]));
        }
        else
        {
            // Go on after the messages that have arrived in the meantime.
            Self.Forward(message);
        }
    }

    // The count decides which of the node's groups must evict, so a node with one group needs none.
    private void PlanCountOfEvictable()
    {
        if (!memory.Node.Budgets.EvictPrefixes.IsEmpty && (memory.Node.GroupCount > 1 || !spaces.IsEmpty)
            && evictable.Plan(setup.Clock.GetElapsedTime(0)) is { } wait)
        {
            Timers.StartSingleTimer(CountEvictable.Instance, CountEvictable.Instance, wait);
        }
    }

    private void OnCountEvictable()
    {
        if (evictable.Continue(state, time.NowIn(state.AppliedTerm), setup.Clock.GetElapsedTime(0)) is { } counted)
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

    // Group 0's command version counts for all groups. It is shown before the table, so a router never sees a move without its version.
    private void ShowRevision()
    {
        setup.Revisions.Meet(state.Revision);
        if (memory.Group == GroupId.Zero)
        {
            setup.Revisions.IsEnabled = configuration.CommandVersion >= CommandVersions.OneOrder;
        }
    }

    // A read of several groups finds each group a little past the common revision, and must undo the latest changes.
    private void KeepPastForOtherGroups(List<KeyChange> changes)
    {
        if (history.Recent.Count + changes.Count == 0 && state.Revision > publishedRevision)
        {
            // Only a checkpoint with a change says where its history begins. Without one, a restart would refuse all earlier revisions.
            changes.Add(new KeyChange(KeyChangeKind.Deleted, state.Revision, KeyValueRecord.KeyOnly(SystemKeys.NoChange)));
        }

        state.KeepPreviousRecords();
        history.MaxBytes = Math.Max(setup.HistoryBytes, memory.Node.Budgets.OrderedHistoryBytes);
    }

    private void ShowChangedSpaces()
    {
        if (!ReferenceEquals(spaces, state.Spaces))
        {
            setup.ShowSpaces(spaces = state.Spaces);
        }
    }

    private void BeginHistory()
    {
        state.SummarizeRemovalsAbove(memory.Node.Budgets.MaxRevisionBytes);
        if (memory.Node.Budgets.KeepsPreviousValues)
        {
            state.KeepPreviousRecords();
        }

        cuts.Reset(state.Revision);
        var before = state.TakeChangesBefore();
        publishedRevision = state.Revision;
        history.Begin(state.Revision, before);
        watching.Tell(new HistoryBegins(state.Revision, before) { Spaces = state.Spaces });
    }

    private void LookAtExpiriesAfter(TimeSpan? wait)
    {
        if (wait is { } time)
        {
            Timers.StartSingleTimer(LookAtExpiries.Instance, LookAtExpiries.Instance, time);
        }
    }

    private void OnLookAtExpiries()
    {
        var (isDue, wait) = expiries.Look(state.FirstEnd, time.NowIn(state.AppliedTerm));
        if (isDue)
        {
            consensus.Tell(EndDueRecords.Instance);
        }

        LookAtExpiriesAfter(wait);
    }

    private void NoteConfiguration(in LogEntry entry)
    {
        if (entry.Kind == EntryKind.Configuration)
        {
            var isReadable = ClusterConfigurationCodec.TryDecode(entry.Payload.Span, out configuration);
            Invariant.Check(isReadable, "a configuration entry holds a configuration");
        }
    }

    private void OnRead(ReadKeys message)
    {
        if (message.NotBefore.Value <= state.AppliedIndex && !isLoading)
        {
            Serve(message, Sender);
        }
        else
        {
            waitingReads.Enqueue((message, Sender), message.NotBefore.Value);
        }
    }

    // Drops reads that no client is waiting for any more. Otherwise a node that lags behind for a long time would collect more and more
    // waiting reads.
    private void OnForget(ForgetReads message)
    {
        var wanted = waitingReads.UnorderedItems.Where(item => !message.BatchIds.Contains(item.Element.Read.BatchId)).ToArray();
        waitingReads.Clear();
        waitingReads.EnqueueRange(wanted);
    }

    private void ServeWaitingReads()
    {
        while (waitingReads.TryPeek(out var waiting, out var index) && index <= state.AppliedIndex)
        {
            waitingReads.Dequeue();
            Serve(waiting.Read, waiting.Reader);
        }
    }

    private void Serve(ReadKeys message, IActorRef reader)
    {
        var records = new KeyValueRecord[message.Keys.Count];
        for (var i = 0; i < records.Length; i++)
        {
            records[i] = state.TryGet(message.Keys[i].Span, out var record) ? record : default;
        }

        var behind = ClockIsBehindBy(message);
        reader.Tell(new KeysRead(message.BatchId, records, state.Revision)
        {
            Pages = message.Ranges is { } ranges ? [.. ranges.Select(range => KeyListing.Of(state, range, behind, history.Recent))] : null,
            Results = message.Transactions is { } reads ? [.. reads.Select(read => state.Read(read, changesSince))] : null,
            Unknown = message.Revisions is { } revisions ? PastRecords.Rewind(message.Keys, revisions, records, history.Recent) : null,
            ClockIsBehindBy = behind,
            Spaces = state.Spaces,
        });
    }

    private TimeSpan ClockIsBehindBy(ReadKeys message)
    {
        if (message.ClockIsBehindBy is not { } heard)
        {
            return TimeSpan.Zero;
        }

        var shown = setup.Clock.GetUtcNow();
        return time.NowIn(state.AppliedTerm, shown + heard) - shown;
    }

    private StateHashMark LatestMark() =>
        state.LatestMark is { } mark ? new StateHashMark(new LogIndex(mark.Index), mark.Hash) : StateHashMark.None;

    /// <summary>
    /// Starts to write the checkpoint if the checkpoint interval is over, or if nothing was applied since the last check. On an idle node,
    /// writing early delays no request, and makes the next restart faster.
    /// </summary>
    private void OnLookAtCheckpoint()
    {
        Publish([]);
        candidates.ForgetIfUnused();
        PlanCountOfEvictable();
        var isQuiet = state.AppliedIndex == appliedAtLastLook;
        appliedAtLastLook = state.AppliedIndex;
        revisionAtLastLook = state.Revision;
        if (++looksSincePass >= looksPerInterval || isQuiet)
        {
            BeginCheckpoint();
        }
    }

    private void BeginCheckpointUnlessPostponed()
    {
        if (!isPostponed)
        {
            BeginCheckpoint();
        }
    }

    private void BeginCheckpoint()
    {
        if (delta is not null || preparingReplacement || state.AppliedIndex == lag.Checkpointed)
        {
            return;
        }

        looksSincePass = 0;
        var cut = cuts.Next;
        var members = cut?.Configuration ?? configuration;
        lag.OnWriteBegins(state, cut);
        var taken = delta = cut?.Delta ?? state.TakeDelta();
        ShowLog();

        // Members that run older releases cannot load a state that contains records of past changes.
        var past = HistoryDelta.None;
        if (members.CommandVersion >= CommandVersions.Of(CommandKind.TimedTransaction))
        {
            past = isPostponed ? history.TakeNone() : history.Take(taken.Metadata.Revision);
        }

        var self = Self;
        setup.Checkpoints.Write(
            () => CheckpointRecords.ChangesOf(taken, past),
            CheckpointRecords.Describe(taken.Metadata, members),
            problem => self.Tell(new CheckpointWritten(problem), ActorRefs.NoSender));
    }

    private void OnCheckpointWritten(CheckpointWritten message)
    {
        var written = delta!;
        delta = null;
        history.OnWritten(isThere: message.Problem is null);
        lag.OnWriteEnded(hasSucceeded: message.Problem is null);
        isPostponed = message.Problem is not null;
        if (message.Problem is null)
        {
            consensus.Tell(new CheckpointAdvanced(new LogIndex(lag.Checkpointed)));
        }
        else if (message.Problem.IsTransient)
        {
            // The next write of the checkpoint includes these changes. That write starts at the next periodic check instead of after a
            // whole checkpoint interval, because the journal grows until a write succeeds.
            state.ReturnDelta(written);
            cuts.OnWriteFailed(message.Problem);
            looksSincePass = looksPerInterval;
            NodeLog.CheckpointPostponed(setup.Logger, message.Problem.Message);
        }
        else
        {
            throw new CheckpointFailedException(message.Problem.Message);
        }

        ShowStatistics();
        if (preparingReplacement)
        {
            replacer!.Tell(ReadyForReplacement.Instance);
        }

        AnswerWaits(message.Problem);
    }

    private void OnBringCheckpoint()
    {
        waits.Add(state.AppliedIndex, Sender);
        AnswerWaits();
    }

    private void OnCut(CheckpointCut cut)
    {
        if (isLoading)
        {
            cut.Fail("the replica is loading a snapshot");
            return;
        }

        cuts.Add(cut);
        cuts.TakeDue(state, configuration, []);
        ServeCuts();
    }

    private void ServeCuts()
    {
        if (delta is null && !preparingReplacement)
        {
            cuts.OpenWritten();
            if (cuts.Next is not null)
            {
                BeginCheckpoint();
            }
        }
    }

    private void AnswerWaits(StorageProblem? problem = null)
    {
        ServeCuts();
        if (waits.Answer(lag.Checkpointed, problem))
        {
            BeginCheckpoint();
        }
    }

    private void OnPrepareReplacement()
    {
        preparingReplacement = true;
        replacer = Sender;
        if (delta is null)
        {
            replacer.Tell(ReadyForReplacement.Instance);
        }
    }

    private void OnDropState()
    {
        // The statistics and the table of spaces keep showing the old state, because nobody may see an empty one.
        isLoading = true;
        state.Discard();
        candidates = new EvictionCandidates(memory.Node.Budgets.EvictPrefixes);
        gateway.Tell(StateDropped.Instance);
        Sender.Tell(StateDropped.Instance);
    }

    private void OnReplace(ReplaceState message)
    {
        preparingReplacement = false;
        replacer = null;
        if (message.State is null)
        {
            AnswerWaits();
            return;
        }

        state = message.State;
        configuration = message.Configuration!;
        setup.Observer?.OnStateMachine(state);
        lag.OnReplaced(state.AppliedIndex);
        isLoading = false;
        isPostponed = false;
        ShowRevision();
        ShowChangedSpaces();
        gateway.Tell(new StateReplaced(LastApplied));
        BeginHistory();
        LookAtExpiriesAfter(expiries.Look(state.FirstEnd, time.NowIn(state.AppliedTerm)).Wait);
        ServeWaitingReads();
        AnswerWaits();
        ShowStatistics();
        PlanCountOfEvictable();
        Sender.Tell(SnapshotInstalled.Instance);
    }

    private void ShowStatistics()
    {
        setup.Statistics.Show(state, lag.Checkpointed, waitingReads.Count);
        memory.UsedBytes = state.UsedBytes;
        ShowLog();
    }

    private void ShowLog()
    {
        memory.WantedLogBytes = lag.WantedBytes;
        memory.ShowLog(lag.BytesWaiting(state), lag.BytesBeingWritten, isPostponed);
    }

    private sealed record CheckpointWanted
    {
        public static readonly CheckpointWanted Instance = new();
    }

    private sealed record CountEvictable
    {
        public static readonly CountEvictable Instance = new();
    }

    private sealed record LookAtExpiries
    {
        public static readonly LookAtExpiries Instance = new();
    }

    private sealed record LookAtCheckpoint
    {
        public static readonly LookAtCheckpoint Instance = new();
    }
}
