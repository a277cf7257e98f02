using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Consensus;
using Keva.Node.Hosting;
using Keva.Node.Journaling;
using Keva.Node.Watching;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Checkpoints;
using Keva.Store.Commands;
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

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    private readonly StoreActorSetup setup;
    private readonly IActorRef gateway;
    private readonly IActorRef watching;
    private readonly PriorityQueue<(ReadKeys Read, IActorRef Reader), long> waitingReads = new();
    private readonly DueEndings endings = new();
    private readonly TimeOfTerm time;
    private readonly CheckpointHistory history;
    private readonly CheckpointWaits waits = new();
    private StateMachine state;
    private SpaceTable spaces;
    private ClusterConfiguration configuration;
    private IActorRef consensus = ActorRefs.Nobody;
    private IActorRef? replacer;
    private CheckpointDelta? delta;
    private long checkpointed;
    private int looksPerInterval;
    private int looksSincePass;
    private long appliedAtLastLook;

    // The total size of the applied log commands at three moments: now, when the running checkpoint write began, and when the last
    // successful checkpoint write began.
    private long appliedBytes;
    private long deltaBytes;
    private long checkpointedBytes;
    private bool preparingReplacement;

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
        setup.ShowSpaces(spaces = state.Spaces);
        checkpointed = state.AppliedIndex;
        ShowStatistics();
        history = new CheckpointHistory(setup.HistoryBytes);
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
            case LookAtEndings: OnLookAtEndings(); break;
            case LookAtCheckpoint: OnLookAtCheckpoint(); break;
            case CheckpointWritten message: OnCheckpointWritten(message); break;
            case BringCheckpoint: OnBringCheckpoint(); break;
            case PrepareReplacement: OnPrepareReplacement(); break;
            case ReplaceState message: OnReplace(message); break;
            default: Unhandled(received); break;
        }
    }

    protected override void PreStart()
    {
        gateway.Tell(new CommandsApplied(LastApplied, []));
        var interval = setup.Settings.CheckpointInterval;
        looksPerInterval = Math.Max(FewestLooksPerInterval, (int)Math.Ceiling(interval / LongestPause));
        var pause = interval / looksPerInterval;
        Timers.StartPeriodicTimer("checkpoint", LookAtCheckpoint.Instance, pause, pause);
    }

    private void OnApply(ApplyEntries message)
    {
        consensus = Sender;
        var own = new List<ApplyResult>();
        var changes = new List<KeyChange>();
        var hasEnded = false;
        foreach (ref readonly var entry in message.Entries.Entries)
        {
            if (entry.Kind == EntryKind.Command)
            {
                appliedBytes += entry.Payload.Length;
                var result = state.Apply(entry.Index.Value, entry.Term.Value, entry.Payload, changes);
                hasEnded |= result.Kind == CommandKind.EndDue;
                time.OnApplied(entry.Term.Value, result.Time);
                if (result.Origin.Session == setup.Session)
                {
                    own.Add(result);
                }
            }
            else
            {
                state.ApplyEmpty(entry.Index.Value, entry.Term.Value);
                NoteConfiguration(entry);
            }
        }

        ShowChangedSpaces();
        gateway.Tell(new CommandsApplied(LastApplied, own));
        consensus.Tell(new EntriesApplied(LastApplied.Index, LatestMark(), state.WantedCommands));
        if (changes.Count > 0)
        {
            history.Add(changes, state.Revision);
            watching.Tell(new KeysChanged(changes, state.Revision));
        }

        ServeWaitingReads();
        ShowStatistics();
        LookAtEndingsAfter(endings.Plan(state.FirstEnd, time.NowIn(state.AppliedTerm), hasEnded));
        if (!isPostponed
            && (state.AppliedIndex - checkpointed >= setup.Settings.CheckpointMaxLogEntries
                || appliedBytes - checkpointedBytes >= setup.Settings.CheckpointMaxLogBytes))
        {
            BeginCheckpoint();
        }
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
        var before = state.TakeChangesBefore();
        history.Begin(state.Revision, before);
        watching.Tell(new HistoryBegins(state.Revision, before));
    }

    private void LookAtEndingsAfter(TimeSpan? wait)
    {
        if (wait is { } time)
        {
            Timers.StartSingleTimer(LookAtEndings.Instance, LookAtEndings.Instance, time);
        }
    }

    private void OnLookAtEndings()
    {
        var (isDue, wait) = endings.Look(state.FirstEnd, time.NowIn(state.AppliedTerm));
        if (isDue)
        {
            consensus.Tell(EndDueRecords.Instance);
        }

        LookAtEndingsAfter(wait);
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
        if (message.NotBefore.Value <= state.AppliedIndex)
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
            Pages = message.Ranges is { } ranges ? Array.ConvertAll([.. ranges], range => KeyListing.Of(state, range, behind)) : null,
            ClockIsBehindBy = behind,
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
        var isQuiet = state.AppliedIndex == appliedAtLastLook;
        appliedAtLastLook = state.AppliedIndex;
        if (++looksSincePass >= looksPerInterval || isQuiet)
        {
            BeginCheckpoint();
        }
    }

    private void BeginCheckpoint()
    {
        if (delta is not null || preparingReplacement || state.AppliedIndex == checkpointed)
        {
            return;
        }

        looksSincePass = 0;
        var taken = delta = state.TakeDelta();
        deltaBytes = appliedBytes;

        // Members that run older releases cannot load a state that contains records of past changes.
        var past = configuration.CommandVersion >= CommandVersions.Of(CommandKind.TimedTransaction) ? history.Take() : [];
        var self = Self;
        setup.Checkpoints.Write(
            () => CheckpointRecords.ChangesOf(taken, past),
            CheckpointRecords.Describe(taken.Metadata, configuration),
            problem => self.Tell(new CheckpointWritten(problem), ActorRefs.NoSender));
    }

    private void OnCheckpointWritten(CheckpointWritten message)
    {
        var written = delta!;
        delta = null;
        history.OnWritten(isThere: message.Problem is null);
        isPostponed = message.Problem is not null;
        if (message.Problem is null)
        {
            checkpointed = written.Metadata.AppliedIndex;
            checkpointedBytes = deltaBytes;
            consensus.Tell(new CheckpointAdvanced(new LogIndex(checkpointed)));
        }
        else if (message.Problem.IsTransient)
        {
            // The next write of the checkpoint includes these changes. That write starts at the next periodic check instead of after a
            // whole checkpoint interval, because the journal grows until a write succeeds.
            state.ReturnDelta(written);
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

    private void AnswerWaits(StorageProblem? problem = null)
    {
        if (waits.Answer(checkpointed, problem))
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
        checkpointed = state.AppliedIndex;
        checkpointedBytes = appliedBytes;
        ShowChangedSpaces();
        gateway.Tell(new StateReplaced(LastApplied));
        BeginHistory();
        LookAtEndingsAfter(endings.Look(state.FirstEnd, time.NowIn(state.AppliedTerm)).Wait);
        ServeWaitingReads();
        AnswerWaits();
        ShowStatistics();
    }

    private void ShowStatistics() => setup.Statistics.Show(state, checkpointed, waitingReads.Count);

    private sealed record LookAtEndings
    {
        public static readonly LookAtEndings Instance = new();
    }

    private sealed record LookAtCheckpoint
    {
        public static readonly LookAtCheckpoint Instance = new();
    }
}
