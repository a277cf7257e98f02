using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Counters;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Replicas;

/// <summary>
/// Prepares the first checkpoint of a space that has a <see cref="SpaceRefill"/>. For a rebuilt space, this actor copies the state of the
/// former replica, and then deletes that replica's log. For a restored space, it hands the checkpoint to the request that brings the
/// backup. After a crash, the work starts again, unless the checkpoint is complete. The parent gets a <see cref="RefillDone"/>.
/// </summary>
internal sealed class RefillActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    private readonly SpaceReplicaSetup setup;
    private readonly Space space;
    private readonly ICheckpointStore target;
    private readonly RefillOrigin? origin;

    private bool? isFilled;
    private IActorRef? restorer;
    private RecoveredLog? log;
    private StateMachine? state;
    private StateSnapshot? snapshot;
    private IIncomingCheckpoint? incoming;
    private long nextChunk;
    private bool isCopied;

    /// <param name="setup">What all actors of spaces have in common.</param>
    /// <param name="space">The new space.</param>
    /// <param name="target">The checkpoint of the new space.</param>
    /// <param name="origin">The former replica; null if the data comes from a backup.</param>
    public RefillActor(SpaceReplicaSetup setup, Space space, ICheckpointStore target, RefillOrigin? origin)
    {
        this.setup = setup;
        this.space = space;
        this.target = target;
        this.origin = origin;
        Receive<CheckpointLoaded>(OnLoaded);
        Receive<CheckpointRefused>(message => throw new NodeStartException(message.Problem));
        Receive<OpenRefill>(_ => OnOpenRefill());
        Receive<JournalRecovered>(message => OnLog(message.Log));
        Receive<BeginCopy>(_ => OnBeginCopy());
        Receive<ReceiveOpening>(OnOpened);
        Receive<Written>(OnWritten);
        Receive<Installed>(OnInstalled);
        Receive<WritesPersisted>(_ => OnFilled(), message => message.Sequence == ForgetLog.Sequence);
        Receive<WritesPersisted>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => Load(target);

    protected override void PostStop() => incoming?.Dispose();

    private void Load(ICheckpointStore checkpoints)
    {
        var self = Self;
        checkpoints.Load(new CheckpointLoader(message => self.Tell(message, ActorRefs.NoSender)));
    }

    private void OnLoaded(CheckpointLoaded checkpoint)
    {
        if (isFilled is not null)
        {
            OnOriginLoaded(checkpoint);
            return;
        }

        isFilled = checkpoint.Configuration is { Members.IsEmpty: false };
        if (origin is { Log: { } known })
        {
            OnLog(known);
        }
        else if (origin is not null)
        {
            setup.JournalActor.Tell(new RecoverJournal(new GroupId(origin.Space.Group)));
        }
        else if (isFilled == true)
        {
            OnFilled();
        }
        else
        {
            restorer?.Tell(target);
        }
    }

    private void OnOpenRefill()
    {
        restorer = Sender;
        if (isFilled == false && origin is null)
        {
            restorer.Tell(target);
        }
    }

    private void OnLog(RecoveredLog recovered)
    {
        log = recovered;
        if (isFilled == true)
        {
            ReleaseOrigin();
        }
        else
        {
            Load(origin!.Checkpoints);
        }
    }

    private void OnOriginLoaded(CheckpointLoaded checkpoint)
    {
        var stored = StoredReplica.Of(setup.Identity.Self, origin!.Space, log!, checkpoint);
        if (!stored.IsComplete)
        {
            // An empty space would claim that its keys do not exist. So the space keeps waiting, and an operator can restore it.
            NodeLog.SpaceNotRebuilt(setup.Logger, KeyGroups.Excerpt(space.Prefix), "its replica on this node has no data");
            return;
        }

        state = StoredGroup.Recover(log!, stored.Checkpoint, stored.First).State;

        // The replica may have missed the end of a move. With its old layout, it would serve keys that another group has by now.
        var layout = GroupsWithoutLayout.LayoutToCopy(setup.Directory.Table);
        var own = GroupsWithoutLayout.LayoutToCopy(state.Spaces);
        if (layout is { IsInDoubt: true })
        {
            state.MarkInDoubt(space.Name, own ?? layout);
        }
        else if (layout is not null && !(own?.Number > layout.Number))
        {
            state.Reset(space.Name, layout);
        }

        OnBeginCopy();
    }

    private void OnBeginCopy()
    {
        var self = Self;
        snapshot = new StateSnapshot(state!);
        nextChunk = 0;
        isCopied = false;
        target.BeginReceive(opening => self.Tell(opening, ActorRefs.NoSender));
    }

    private void OnOpened(ReceiveOpening opening)
    {
        incoming = opening.Incoming;
        OnWritten(new Written(opening.Problem));
    }

    private void OnWritten(Written message)
    {
        var self = Self;
        if (message.Problem is { } problem)
        {
            OnProblem(problem);
        }
        else if (isCopied)
        {
            incoming!.Install(Describe(), failure => self.Tell(new Installed(failure), ActorRefs.NoSender));
        }
        else
        {
            snapshot!.Read(nextChunk++, reading =>
            {
                isCopied = reading.Chunk!.IsLast;
                incoming!.Add(reading.Chunk.Records, failure => self.Tell(new Written(failure), ActorRefs.NoSender));
            });
        }
    }

    // The lost replicas may have given out revisions that this one never saw, so the revisions jump ahead.
    private CheckpointMetadata Describe()
    {
        var revision = Math.Max(space.Start.Revision, RestoredRevision.After(state!.Revision, setup.Clock.GetUtcNow()));
        var applied = new EntryId(new LogIndex(state.AppliedIndex + 1), new Term(state.AppliedTerm + 1));
        return new CheckpointMetadata(applied, revision, state.HashAt(revision), SpaceMembers.Known(space));
    }

    private void OnInstalled(Installed message)
    {
        if (message.Problem is { } problem)
        {
            OnProblem(problem);
            return;
        }

        NodeLog.SpaceRebuilt(setup.Logger, KeyGroups.Excerpt(space.Prefix), state!.Count);
        state = null;
        snapshot = null;
        ReleaseOrigin();
    }

    private void OnProblem(StorageProblem problem)
    {
        if (!problem.IsTransient)
        {
            throw new CheckpointFailedException(problem.Message);
        }

        NodeLog.SpaceNotRebuilt(setup.Logger, KeyGroups.Excerpt(space.Prefix), problem.Message);
        incoming?.Dispose();
        Timers.StartSingleTimer(nameof(BeginCopy), new BeginCopy(), RetryInterval);
    }

    private void ReleaseOrigin() => setup.JournalActor.Tell(new ForgetLog(new GroupId(origin!.Space.Group)));

    private void OnFilled() => Context.Parent.Tell(new RefillDone(space.Group));

    private sealed record BeginCopy;

    private sealed record Written(StorageProblem? Problem);

    private sealed record Installed(StorageProblem? Problem);
}
