using Akka.Actor;
using Keva.Journal;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.History;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Checkpoints;

namespace Keva.Node.Group.Checkpoints;

/// <summary>
/// Writes the changes of the state to the checkpoint in the background, one delta at a time. A write starts when the
/// <see cref="CheckpointSchedule"/> says so, or when another actor asks for it.
/// </summary>
/// <param name="store">Gets <see cref="CheckpointWritten"/> after each write.</param>
internal sealed class CheckpointWriter(StoreActorSetup setup, CheckpointHistory history, CheckpointLag lag, IActorRef store)
{
    private readonly CheckpointSchedule schedule = new(setup.Settings.CheckpointInterval, lag);
    private readonly CheckpointCuts cuts = new(setup.Checkpoints, history.Recent, lag);
    private readonly CheckpointWaiters waiters = new();
    private StateMachine state = setup.State;

    // The delta that is being written.
    private CheckpointDelta? delta;

    // The actor that is about to replace the checkpoint with a snapshot. No write starts meanwhile.
    private IActorRef? replacer;

    // The checkpoint may still have purged values. A restarted node would show them until it has replayed the purge.
    private bool hasPurged;

    /// <summary>The last applied Raft configuration, which each checkpoint stores with the state.</summary>
    public ClusterConfiguration Configuration { get; set; } = setup.Configuration;

    /// <summary>The terms of the log. A checkpoint stores those of its own entries, because later entries may not be committed.</summary>
    public TermHistory Terms { get; set; } = TermHistory.Empty;

    public long CheckpointedIndex => lag.Checkpointed;

    public TimeSpan TickInterval => schedule.TickInterval;

    private bool CanWrite => delta is null && replacer is null;

    /// <param name="previous">The entry before the command.</param>
    /// <param name="firstChange">Where the command's own changes begin in <paramref name="unpublished"/>.</param>
    /// <param name="unpublished">The applied changes that the history does not have yet.</param>
    public void OnCommandApplied(EntryId previous, int commandBytes, int firstChange, List<KeyChange> unpublished)
    {
        lag.OnApplied(commandBytes);
        if (firstChange < unpublished.Count)
        {
            cuts.OnChanged(previous, unpublished[firstChange].Revision, state.Revision, setup.Revisions.Features.HasGroups);
        }

        cuts.TakeDue(state, Configuration, unpublished);
    }

    public void OnPurged() => hasPurged = true;

    public void OnBatchApplied()
    {
        lag.OnChanged(state);
        ServeCuts();
        if (schedule.IsDueByLogSize(state) || (hasPurged && !schedule.IsPostponed))
        {
            StartWrite();
        }
    }

    public void Tick()
    {
        if (schedule.Tick(state))
        {
            StartWrite();
        }
    }

    public void OnMemoryPressure()
    {
        if (!schedule.IsPostponed)
        {
            StartWrite();
        }
    }

    /// <summary>Answers the requester as soon as the checkpoint covers all entries applied so far.</summary>
    public void Request(IActorRef requester)
    {
        waiters.Add(state.AppliedIndex, requester);
        AnswerWaits();
    }

    public void AddCut(CheckpointCut cut)
    {
        cuts.Add(cut);
        cuts.TakeDue(state, Configuration, []);
        ServeCuts();
    }

    public void ResetCuts() => cuts.Reset(state.Revision);

    /// <summary>Starts no write until <see cref="Resume"/>, and answers the requester as soon as no write runs.</summary>
    public void Pause(IActorRef requester)
    {
        replacer = requester;
        if (delta is null)
        {
            replacer.Tell(ReadyForReplacement.Instance);
        }
    }

    public void Resume()
    {
        replacer = null;
        AnswerWaits();
    }

    /// <summary>A snapshot has replaced both the checkpoint and the state.</summary>
    public void OnReplaced(StateMachine loaded, ClusterConfiguration configuration)
    {
        state = loaded;
        Configuration = configuration;
        lag.OnReplaced(state.AppliedIndex);
        schedule.OnCheckpointAdvanced();
    }

    /// <summary>Records the result of a write. Call <see cref="NotifyWaiters"/> next.</summary>
    public void OnWritten(StorageProblem? problem, IActorRef consensus)
    {
        var written = delta!;
        delta = null;
        history.OnWritten(isThere: problem is null);
        lag.OnWriteEnded(hasSucceeded: problem is null);
        if (problem is null)
        {
            schedule.OnCheckpointAdvanced();
            consensus.Tell(new CheckpointAdvanced(new LogIndex(lag.Checkpointed)));
        }
        else if (problem.IsTransient)
        {
            // The next write includes these changes.
            state.ReturnDelta(written);
            cuts.OnWriteFailed(problem);
            schedule.OnWriteFailed();
            NodeLog.CheckpointPostponed(setup.Logger, problem.Message);
        }
        else
        {
            throw new CheckpointFailedException(problem.Message);
        }
    }

    public void NotifyWaiters(StorageProblem? problem)
    {
        replacer?.Tell(ReadyForReplacement.Instance);
        AnswerWaits(problem);
    }

    public void PublishLogSize()
    {
        setup.Memory.WantedLogBytes = lag.WantedBytes;
        setup.Memory.ReportLog(lag.BytesWaiting(state), lag.BytesBeingWritten, schedule.IsPostponed);
    }

    private void AnswerWaits(StorageProblem? problem = null)
    {
        ServeCuts();
        if (waiters.Answer(lag.Checkpointed, problem))
        {
            StartWrite();
        }
    }

    private void ServeCuts()
    {
        if (CanWrite)
        {
            cuts.OpenWritten();
            if (cuts.Next is not null)
            {
                StartWrite();
            }
        }
    }

    private void StartWrite()
    {
        if (!CanWrite || state.AppliedIndex == lag.Checkpointed)
        {
            return;
        }

        schedule.OnWriteStarted();
        hasPurged = false;
        var cut = cuts.Next;
        var members = cut?.Configuration ?? Configuration;
        lag.OnWriteBegins(state, cut);
        var taken = delta = cut?.Delta ?? state.TakeDelta();
        PublishLogSize();
        var past = schedule.IsPostponed ? history.TakeNone() : history.TakeDelta(taken.Metadata.Revision);
        var metadata = CheckpointRecords.Describe(taken.Metadata, members);
        setup.Checkpoints.Write(
            () => CheckpointRecords.ChangesOf(taken, past),
            metadata with { Terms = Terms.Through(metadata.Applied) },
            problem => store.Tell(new CheckpointWritten(problem), ActorRefs.NoSender));
    }
}
