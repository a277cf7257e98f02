using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Recovery.Replicas;

/// <summary>
/// Finds out what a replica would have after all entries of its log. Without a leader, a restarted replica applies none of them. So this
/// actor applies a copy of the log to a copy of the checkpoint, answers with a <see cref="ReplicaInspected"/>, and stops.
/// </summary>
internal sealed class InspectionActor : ReceiveActor
{
    private readonly IActorRef consensus;
    private RecoveredLog? log;

    public InspectionActor(NodeId node, Space space, IActorRef consensus, ICheckpointStore checkpoints, IActorRef requester)
    {
        this.consensus = consensus;
        var self = Self;
        Receive<RecoveredLog>(copy =>
        {
            // A checkpoint that is read after the log was copied reaches at least to the log's start.
            log = copy;
            checkpoints.Load(new CheckpointLoader(message => self.Tell(message, ActorRefs.NoSender)));
        });
        Receive<CheckpointLoaded>(checkpoint => Answer(requester, Inspect(node, space, checkpoint)));
        Receive<CheckpointRefused>(_ => Answer(requester, new ReplicaInspected(space.Group, EntryId.Zero, Content: null)));
    }

    protected override void PreStart() => consensus.Tell(CopyLog.Instance);

    private ReplicaInspected Inspect(NodeId node, Space space, CheckpointLoaded checkpoint)
    {
        try
        {
            var stored = StoredReplica.Of(node, space, log!, checkpoint);
            var group = StoredGroup.Recover(log!, stored.Checkpoint, stored.First);
            var content = ReplicaContent.Of(space, group.State.Count, group.State.Spaces);
            return new ReplicaInspected(space.Group, group.Server.Log.LastEntry, content);
        }
        catch (ClusterRecoveryException)
        {
            // A leader may have appeared, and replaced the log meanwhile. The next request inspects the replica again.
            return new ReplicaInspected(space.Group, EntryId.Zero, Content: null);
        }
    }

    private void Answer(IActorRef requester, ReplicaInspected answer)
    {
        requester.Tell(answer);
        Context.Stop(Self);
    }
}
