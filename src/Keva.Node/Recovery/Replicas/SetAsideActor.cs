using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Replicas;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Replicas;

/// <summary>
/// Saves a <see cref="ReplacedReplica"/>, which may have the only copy of acknowledged writes. Only when the file is durable does this
/// actor delete the replica's log and stop. Its parent then deletes the checkpoint.
/// </summary>
internal sealed class SetAsideActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMinutes(1);

    private readonly SpaceReplicaSetup setup;
    private readonly Space space;
    private readonly ICheckpointStore checkpoints;
    private readonly RecoveredLog log;

    public SetAsideActor(SpaceReplicaSetup setup, Space space, ICheckpointStore checkpoints, RecoveredLog log)
    {
        this.setup = setup;
        this.space = space;
        this.checkpoints = checkpoints;
        this.log = log;
        Receive<Retry>(_ => Load());
        Receive<CheckpointLoaded>(OnLoaded);
        Receive<CheckpointRefused>(message => OnFailed(message.Problem));
        Receive<Saved>(OnSaved);
        Receive<WritesPersisted>(_ => Context.Stop(Self), message => message.Sequence == ForgetLog.Sequence);
        Receive<WritesPersisted>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private string FileName => ReplacedReplica.FileNameOf(space.Group);

    protected override void PreStart() => Load();

    private void Load()
    {
        var self = Self;
        checkpoints.Load(new CheckpointLoader(message => self.Tell(message, ActorRefs.NoSender)));
    }

    private void OnLoaded(CheckpointLoaded checkpoint)
    {
        try
        {
            // A node that replays the repair after a restart has an empty replica, which must not overwrite the file.
            var stored = StoredReplica.Of(setup.Identity.Self, space, log, checkpoint);
            var replica = stored.IsComplete ? StoredGroup.Recover(log, stored.Checkpoint, stored.First) : null;
            if (replica is not null)
            {
                StoredGroup.ResolveHold(space.Name, replica.State, setup.MainRounds(), setup.Clock.GetUtcNow());
            }

            if (replica is { State.Count: > 0 })
            {
                Save(replica);
            }
            else
            {
                DeleteLog();
            }
        }
        catch (ClusterRecoveryException exception)
        {
            OnFailed(exception.Message);
        }
    }

    private void Save(StoredGroup replica)
    {
        var self = Self;
        var description = ReplacedReplica.Describe(space, replica, setup.Directory.Table, setup.Views.Current, setup.Clock.GetUtcNow());
        setup.SaveFile(
            FileName,
            file => ReplacedReplica.Write(description, replica.State, file),
            problem => self.Tell(new Saved(problem), ActorRefs.NoSender));
    }

    private void OnSaved(Saved message)
    {
        if (message.Problem is { } problem)
        {
            OnFailed(problem);
            return;
        }

        BackupLog.ReplicaSetAside(setup.Logger, space.Name, FileName);
        DeleteLog();
    }

    private void OnFailed(string problem)
    {
        BackupLog.ReplicaNotSetAside(setup.Logger, space.Name, problem);
        Timers.StartSingleTimer(nameof(Retry), new Retry(), RetryInterval);
    }

    private void DeleteLog() => setup.JournalActor.Tell(new ForgetLog(new GroupId(space.Group)));

    private sealed record Retry;

    private sealed record Saved(string? Problem);
}
