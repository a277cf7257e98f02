using Akka.Actor;
using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group;
using Keva.Node.Group.Checkpoints;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Removes a replica from this node: drains its requests, stops its actors, and deletes its log and then its checkpoint. A retired replica
/// keeps its data.
/// </summary>
/// <param name="context">The context of the <see cref="SpaceReplicaActor"/>.</param>
internal sealed class ReplicaTeardown(
    IActorContext context, SpaceReplicaSetup setup, GroupId group, GroupHost host, ICheckpointStore checkpoints)
{
    private RecoveredLog? retiredLog;
    private bool isRetiring;
    private int stoppingActors;

    /// <summary>Whether the space is gone. If the replica was still loading then, call <see cref="Drop"/> again.</summary>
    public bool IsDropped { get; private set; }

    public bool HasStarted { get; private set; }

    public void Retire()
    {
        isRetiring = true;
        Drop();
    }

    public void Drop()
    {
        IsDropped = true;
        if (isRetiring && !HasStarted)
        {
            host.Actors?.Consensus.Tell(CopyLog.Instance);
        }
        else
        {
            Start();
        }
    }

    public void OnLogCopied(RecoveredLog copy)
    {
        retiredLog = copy;
        Start();
    }

    public void Start()
    {
        if (!HasStarted && host.Actors is not null)
        {
            HasStarted = true;
            context.Parent.Tell(new ReplicaCloses(group, host.Gateway));
        }
    }

    public void StopActors()
    {
        // Stop the actors only once, even if the gateway reports several times that it has no pending requests.
        if (stoppingActors == 0)
        {
            foreach (var actor in context.GetChildren())
            {
                stoppingActors++;
                context.Watch(actor);
                context.Stop(actor);
            }
        }
    }

    public void OnActorStopped()
    {
        if (--stoppingActors > 0)
        {
            return;
        }

        if (retiredLog is not null)
        {
            context.Parent.Tell(new ReplicaRetired(retiredLog));
            context.Stop(context.Self);
        }
        else
        {
            setup.JournalActor.Tell(new ForgetLog(group));
        }
    }

    public void ClearCheckpoint()
    {
        // Replace the checkpoint with an empty one. It is safe for the node to stop before the replacement is done, because the journal
        // already records that the old checkpoint is obsolete.
        var self = context.Self;
        void Tell(StorageProblem? problem) => self.Tell(new SpaceReplicaActor.CheckpointCleared(problem), ActorRefs.NoSender);
        checkpoints.BeginReceive(opening =>
        {
            if (opening.Incoming is { } incoming)
            {
                incoming.Install(CheckpointRecords.Describe(new StateMachine().Describe(), ClusterConfiguration.Empty), Tell);
            }
            else
            {
                Tell(opening.Problem);
            }
        });
    }

    public void OnCheckpointCleared(StorageProblem? problem, string spaceName)
    {
        if (problem is not null)
        {
            NodeLog.ReplicaNotDeleted(setup.Logger, spaceName, problem.Message);
        }
        else
        {
            NodeLog.ReplicaDeleted(setup.Logger, spaceName);
        }

        context.Parent.Tell(ReplicaGone.Instance);
        context.Stop(context.Self);
    }
}
