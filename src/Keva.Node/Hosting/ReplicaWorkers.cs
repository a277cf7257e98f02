using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Placement.Replicas;
using Keva.Node.Recovery.Replicas;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Hosting;

/// <summary>Connects the replicas of spaces with the code for backups and repairs.</summary>
internal sealed class ReplicaWorkers : IReplicaWorkers
{
    public Props Snapshots(SpaceReplicaSetup setup, IKeyStore group, IActorRef store, ICheckpointStore checkpoints)
    {
        var replica = new ReplicaSnapshots(group, store, checkpoints, setup.Clock);
        var firstNumber = setup.Random.NextInt64(long.MaxValue / 2);
        return ActorProps.Create(() => new SpaceSnapshotsActor(setup.Identity.Self, replica.OpenAsync, setup.Now, firstNumber));
    }

    public Props Inspection(SpaceReplicaSetup setup, Space space, IActorRef consensus, ICheckpointStore checkpoints, IActorRef requester) =>
        ActorProps.Create(() => new InspectionActor(setup.Identity.Self, space, consensus, checkpoints, requester));

    public Props Refill(SpaceReplicaSetup setup, Space space, ICheckpointStore target, RefillOrigin? origin) =>
        ActorProps.Create(() => new RefillActor(setup, space, target, origin));

    public Props SetAside(SpaceReplicaSetup setup, Space space, ICheckpointStore checkpoints, RecoveredLog log) =>
        ActorProps.Create(() => new SetAsideActor(setup, space, checkpoints, log));
}
