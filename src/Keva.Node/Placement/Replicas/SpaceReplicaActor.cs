using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Group.Requests;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// The parent of the actors of one space on this node. Loads the replica's data from the disk, and then starts the same kinds of actors
/// that the cluster's main Raft group (group 0) uses. If the replica leads, it does what <see cref="SpaceReconfiguration"/> says. When the
/// space no longer needs the replica, <see cref="ReplicaTeardown"/> removes it.
/// </summary>
internal sealed class SpaceReplicaActor : ReceiveActor
{
    private readonly SpaceReplicaSetup setup;
    private readonly IActorRef responder;
    private readonly GroupId group;
    private readonly ClusterViewHolder views;
    private readonly NodeStatistics statistics = new();
    private readonly ICheckpointStore checkpoints;
    private readonly SpaceReconciler reconciler;
    private readonly GroupHost host;
    private readonly ReplicaTeardown teardown;
    private SpaceTable moved = SpaceTable.Empty;
    private IActorRef? snapshots;
    private bool isComplete;
    private bool hasConsensusStarted;
    private bool isConfirmed;

    /// <param name="setup">What all replicas have in common.</param>
    /// <param name="first">The space's record in the table of spaces when the actor starts.</param>
    /// <param name="checkpoints">The file with the space's checkpoint.</param>
    /// <param name="responder">The actor that receives the requests of other nodes.</param>
    public SpaceReplicaActor(SpaceReplicaSetup setup, SpaceChanged first, ICheckpointStore checkpoints, IActorRef responder)
    {
        this.setup = setup;
        this.checkpoints = checkpoints;
        this.responder = responder;
        group = new GroupId(first.Space.Group);
        views = new ClusterViewHolder(setup.InitialView, GroupStatusSource.Instance);
        var options = setup.Gateway with { IsOfSpace = true, NeedsLayout = first.Space.IsFilledByMove };
        statistics.Gateway.Total = setup.Groups.Requests;
        host = new GroupHost(Context, setup.Groups, group, options, checkpoints, views, statistics)
        {
            // A group that a repair has rebuilt continues no log, and begins with keys.
            EmptyUntil = first.Space is { IsFilledByMove: true, Start.Index: > 0 } ? first.Space.Start.Revision : 0,
        };
        reconciler = new SpaceReconciler(setup, first, views, host.Gateway, Self);
        teardown = new ReplicaTeardown(Context, setup, group, host, checkpoints);
        Receive<object>(OnLoaded, GroupHost.IsLoadResult);
        Receive<ConsensusStarted>(_ => OnMayTakePart(() => hasConsensusStarted = true));
        Receive<TableConfirmed>(_ => OnMayTakePart(() => isConfirmed = true));
        Receive<PrepareToStop>(OnPrepareToStop);
        Receive<GatewayClosing>(_ => OnClosing());
        Receive<object>(
            request => Snapshots().Forward(request),
            request => request is OpenSpaceSnapshot or KeepSpaceSnapshot or ReadSpaceSnapshot or CloseSpaceSnapshot);
        Receive<SpaceChanged>(OnSpace);
        Receive<SpaceDropped>(_ => teardown.Drop());
        Receive<RetireReplica>(_ => teardown.Retire());
        Receive<RecoveredLog>(teardown.OnLogCopied);
        Receive<InspectReplica>(_ => OnInspect());
        Receive<CheckSpace>(_ => OnCheckSpace());
        Receive<ConfigurationInForce>(reconciler.OnConfiguration);
        Receive<MembershipHasEnded>(_ => reconciler.OnMembershipEnded());
        Receive<WriteOutcome>(outcome => reconciler.OnWritten(Sender, outcome, Volatile.Read(ref moved)));
        Receive<LayoutRead>(reconciler.OnLayoutRead);
        Receive<TargetRead>(reconciler.OnTargetRead);
        Receive<LeadershipRead>(reconciler.OnLeadershipRead);
        Receive<TransferBegun>(_ => { });
        Receive<GatewayDrained>(_ => teardown.StopActors());
        Receive<Terminated>(_ => teardown.OnActorStopped());
        Receive<WritesPersisted>(message => teardown.ClearCheckpoint(), message => message.Sequence == ForgetLog.Sequence);
        Receive<WritesPersisted>(_ => { });
        Receive<CheckpointCleared>(message => teardown.OnCheckpointCleared(message.Problem, reconciler.Name));
    }

    // If a child actor fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    protected override void PreStart() => host.Load(setup.JournalActor);

    protected override void PostStop() => host.Dispose();

    private void OnLoaded(object result)
    {
        if (!host.OnLoadResult(result))
        {
            return;
        }

        var space = reconciler.Space;
        var stored = StoredReplica.Of(setup.Identity.Self, space, host.Log!, host.Checkpoint!);
        host.Checkpoint = stored.Checkpoint;
        isComplete = stored.IsComplete;
        if (stored.IsFounder)
        {
            host.Gateway.Tell(GroupFounded.Instance);
        }

        // In the space's own Raft group, the table of spaces is empty until the space is deleted (see SpaceChanges.End). From then on, the
        // table makes the replica answer that the keys are in another group.
        var actors = host.Start(
            setup.Identity,
            setup.Raft with { SharesHeartbeats = true, FoundingTerm = new Term(space.Start.Term) },
            new GroupMembership(setup.Membership, Self, () => stored.First),
            new Random(setup.Random.Next()),
            setup.Observer?.OnReplica(group),
            table => Volatile.Write(ref moved, table));
        reconciler.Consensus = actors.Consensus;
        var replica = new SpaceReplica(statistics.Store, actors.Store, checkpoints) { Requests = statistics.Gateway };
        var route = new SpaceRoute(host.Gateway, views, replica);
        Context.Parent.Tell(new ReplicaLoaded(route, stored.IsComplete, () => Volatile.Read(ref moved)));

        // All initial members of the space begin with the same empty log. If one of them starts an election at once, the space need not
        // wait for an election timeout.
        if (stored.IsFounder && SpaceMembers.Known(space).Voters[0] == setup.Identity.Self)
        {
            actors.Consensus.Tell(Campaign.Instance);
        }

        if (teardown.IsDropped)
        {
            teardown.Drop();
        }
    }

    /// <summary>
    /// Connects the consensus to the other nodes, but only once the table of spaces is confirmed. While this node was down, it may have
    /// been removed, and the space may have been rebuilt. Two such nodes could otherwise form a majority of the old Raft group.
    /// </summary>
    private void OnMayTakePart(Action remember)
    {
        remember();
        if (hasConsensusStarted && isConfirmed)
        {
            setup.MembershipActor.Tell(new ConsensusStarted(group), host.Actors!.Consensus);
            ServeOtherNodes();
        }
    }

    private void OnInspect()
    {
        if (!teardown.HasStarted)
        {
            Context.ActorOf(setup.Workers.Inspection(setup, reconciler.Space, host.Actors!.Consensus, checkpoints, Sender));
        }
    }

    private void OnSpace(SpaceChanged message)
    {
        reconciler.OnSpace(message);
        ServeOtherNodes();
    }

    private void ServeOtherNodes()
    {
        if (hasConsensusStarted && isConfirmed && !teardown.HasStarted)
        {
            responder.Tell(new ServedReplica(group, Self, host.Gateway, views, statistics.Store, isComplete, reconciler.IsWanted));
        }
    }

    /// <summary>The actor that keeps snapshots for other nodes. Most replicas never need one.</summary>
    private IActorRef Snapshots()
    {
        if (snapshots is null)
        {
            var serving = new KeyValueService(host.Gateway, views, setup.Gateway.RequestTimeout, setup.Clock) { FindSuccessor = null };
            snapshots = Context.ActorOf(setup.Workers.Snapshots(setup, serving, host.Actors!.Store, checkpoints), "backups");
        }

        return snapshots;
    }

    private void OnPrepareToStop(PrepareToStop message)
    {
        if (host.Actors is { } running && !teardown.HasStarted)
        {
            running.Consensus.Forward(message);
        }
        else
        {
            Sender.Tell(LeadershipHandedOver.Instance);
        }
    }

    private void OnClosing()
    {
        if (teardown.HasStarted)
        {
            Sender.Tell(GatewayDrained.Instance);
        }
        else
        {
            responder.Forward(new DrainReplica(group, host.Gateway));
        }
    }

    private void OnCheckSpace()
    {
        if (reconciler.MayLeave)
        {
            teardown.Start();
        }
        else if (!teardown.HasStarted && host.Actors is not null)
        {
            reconciler.Tick(Volatile.Read(ref moved));
        }
    }

    internal sealed record CheckpointCleared(Keva.Journal.StorageProblem? Problem);
}
