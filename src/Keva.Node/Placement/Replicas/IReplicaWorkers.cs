using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>Creates the actors that work on a replica for a backup or a repair.</summary>
internal interface IReplicaWorkers
{
    /// <summary>The actor that keeps snapshots of a replica open for other nodes.</summary>
    /// <param name="group">Answers linearizable reads of the replica's Raft group.</param>
    /// <param name="store">The actor with the replica's state.</param>
    Props Snapshots(SpaceReplicaSetup setup, IKeyStore group, IActorRef store, ICheckpointStore checkpoints);

    /// <summary>The actor that finds out what a replica would have after all entries of its log, and tells the requester.</summary>
    Props Inspection(SpaceReplicaSetup setup, Space space, IActorRef consensus, ICheckpointStore checkpoints, IActorRef requester);

    /// <summary>The actor that prepares the first checkpoint of a rebuilt or restored space.</summary>
    Props Refill(SpaceReplicaSetup setup, Space space, ICheckpointStore target, RefillOrigin? origin);

    /// <summary>The actor that saves a replica that a repair has replaced, and then deletes the replica's log.</summary>
    Props SetAside(SpaceReplicaSetup setup, Space space, ICheckpointStore checkpoints, RecoveredLog log);
}

/// <summary>This node's replica of a space that has lost its majority.</summary>
/// <param name="Space">The former space.</param>
/// <param name="Checkpoints">The replica's checkpoint.</param>
/// <param name="Log">The replica's log; null if the replica has not run since the node started.</param>
internal sealed record RefillOrigin(Space Space, ICheckpointStore Checkpoints, RecoveredLog? Log);
