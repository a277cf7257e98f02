using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Consensus;
using Keva.Node.Contracts.Memory;
using Keva.Node.Copies;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Hosting;
using Keva.Node.Journaling;
using Keva.Node.Membership;
using Keva.Node.Remoting;
using Keva.Node.State;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;

namespace Keva.Node.Spaces;

/// <summary>
/// The parent of the actors of one space on this node. Loads the replica's data from the disk, and then starts the same kinds of actors
/// that the cluster's main Raft group (group 0) uses. If the replica leads, it does what <see cref="SpaceDuties"/> says. When the space no
/// longer needs the replica, this actor deletes the replica's data and stops.
/// </summary>
internal sealed class SpaceReplicaActor : ReceiveActor
{
    /// <summary>
    /// A node without a replica fetches the changes for its clients' watches in pages of at most this many bytes. With this limit, clients
    /// that read slowly cost that node little memory.
    /// </summary>
    private const int MostBytesOfPage = 64 * 1024;

    private readonly SpaceReplicaSetup setup;
    private readonly IActorRef remote;
    private readonly GroupId group;
    private readonly ClusterViewHolder views;
    private readonly NodeStatistics statistics = new();
    private readonly ICheckpointStore checkpoints;
    private readonly SpaceStewardship stewardship;
    private readonly GroupHost host;
    private SpaceTable moved = SpaceTable.Empty;
    private IActorRef? snapshots;
    private IActorRef? watches;
    private RecoveredLog? retiredLog;
    private bool isComplete;
    private bool hasConsensusStarted;
    private bool isConfirmed;
    private bool isRetiring;
    private bool isDropped;
    private bool isLeaving;
    private int stopping;

    /// <param name="setup">What all replicas have in common.</param>
    /// <param name="first">The space's record in the table of spaces when the actor starts.</param>
    /// <param name="checkpoints">The file with the space's checkpoint.</param>
    /// <param name="remote">The actor that asks the other members. Their answers arrive at this actor, which passes them on.</param>
    public SpaceReplicaActor(SpaceReplicaSetup setup, SpaceChanged first, ICheckpointStore checkpoints, IActorRef remote)
    {
        (this.setup, this.checkpoints, this.remote) = (setup, checkpoints, remote);
        group = new GroupId(first.Space.Group);
        views = new ClusterViewHolder(setup.InitialView);
        var options = setup.Gateway with { Spaces = () => Volatile.Read(ref moved), IsOfSpace = true };
        host = new GroupHost(Context, setup.Groups, group, options, checkpoints, views, statistics);
        stewardship = new SpaceStewardship(setup, first, views, host.Gateway);
        Receive<object>(OnLoaded, GroupHost.IsLoadResult);
        Receive<ConsensusStarted>(_ => OnMayTakePart(() => hasConsensusStarted = true));
        Receive<TableConfirmed>(_ => OnMayTakePart(() => isConfirmed = true));
        Receive<PrepareToStop>(OnPrepareToStop);
        Receive<GatewayClosing>(OnClosing);
        Receive<PeerMessageReceived>(OnRemoteRequest);
        Receive<RemoteAnswer>(OnRemoteAnswer);
        Receive<SpaceChanged>(stewardship.OnSpace);
        Receive<SpaceDropped>(_ => OnDropped());
        Receive<RetireReplica>(_ => OnRetire());
        Receive<RecoveredLog>(OnLogCopied);
        Receive<LookAtSpace>(_ => OnLook());
        Receive<ConfigurationInForce>(stewardship.OnConfiguration);
        Receive<MembershipHasEnded>(_ => stewardship.OnMembershipEnded());
        Receive<WriteOutcome>(outcome => stewardship.OnWritten(Sender, outcome));
        Receive<ConfigurationChangeEnded>(_ => { });
        Receive<TransferBegun>(_ => { });
        Receive<GatewayDrained>(_ => StopActors());
        Receive<Terminated>(_ => OnActorStopped());
        Receive<WritesPersisted>(message => ClearCheckpoint(), message => message.Sequence == ForgetLog.Sequence);
        Receive<WritesPersisted>(_ => { });
        Receive<CheckpointCleared>(OnCheckpointCleared);
    }

    // If a child actor fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    protected override void PreStart() => host.Load(setup.JournalActor);

    protected override void PostStop() => host.Dispose();

    private void OnLoaded(object result)
    {
        if (!host.Take(result))
        {
            return;
        }

        var space = stewardship.Space;
        var stored = StoredReplica.Of(setup.Identity.Self, space, host.Log!, host.Checkpoint!);
        (host.Checkpoint, isComplete) = (stored.Checkpoint, stored.IsComplete);
        if (stored.IsFounder)
        {
            host.Gateway.Tell(GroupBegins.Instance);
        }

        // In the space's own Raft group, the table of spaces is empty until the space is deleted (see SpaceChanges.End). From then on, the
        // table makes the replica answer that the keys are in another group.
        var actors = host.Start(
            setup.Identity,
            setup.Raft with { SharesHeartbeats = true },
            new MemberPolicy(setup.Membership, Self, () => stored.First),
            new Random(setup.Random.Next()),
            setup.Observer?.OnReplica(group),
            table => Volatile.Write(ref moved, table));
        stewardship.Consensus = actors.Consensus;
        var replica = new SpaceReplica(statistics.Store, actors.Store, checkpoints);
        Context.Parent.Tell(new ReplicaLoaded(new SpaceRoute(host.Gateway, views, replica) { Others = remote }, stored.IsComplete));

        // All initial members of the space begin with the same empty log. If one of them starts an election at once, the space need not
        // wait for an election timeout.
        if (stored.IsFounder && SpaceMembers.Known(space).Voters[0] == setup.Identity.Self)
        {
            actors.Consensus.Tell(Campaign.Instance);
        }

        if (isDropped)
        {
            OnDropped();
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
        }
    }

    private void OnRetire()
    {
        isRetiring = true;
        OnDropped();
    }

    private void OnDropped()
    {
        isDropped = true;
        if (isRetiring && !isLeaving)
        {
            host.Actors?.Consensus.Tell(CopyLog.Instance);
        }
        else
        {
            Leave();
        }
    }

    private void OnLogCopied(RecoveredLog copy)
    {
        retiredLog = copy;
        Leave();
    }

    private void Send(NodeId to, RaftMessage message) => host.Actors?.Consensus.Tell(new SendToPeer(to, group, message));

    private void OnRemoteAnswer(RemoteAnswer message)
    {
        // An older release drops an answer with an error that it does not know. A full disk has the same HTTP status.
        var answer = message.Answer is WriteOutcome { Error: { Error: KevaError.StoreFull } full } refused
            && !OwnAbilities.KnowsStoreLimit(setup.Views.Current.FindMember(message.To)?.Abilities)
                ? refused with { Error = full with { Error = KevaError.DiskFull, Used = null } }
                : message.Answer;
        var bytes = SpaceRequests.EncodeShortAnswer(answer, setup.Clock.GetUtcNow(), setup.MostAnswerBytes);
        Send(message.To, new ClientAnswer(message.Number, bytes));
    }

    private void OnRemoteRequest(PeerMessageReceived message)
    {
        if (message.Message is ClientAnswer)
        {
            remote.Forward(message);
        }
        else if (message.Message is ClientRequest request && SpaceRequests.Decode(request.Content) is { } decoded)
        {
            if (decoded is DescribeReplica)
            {
                Context.Parent.Tell(new ReplicaAsked(message.From, group, request.Number));
                return;
            }

            if (!MayServe(decoded))
            {
                Context.Parent.Tell(new RequestNotServed(message.From, group, request.Number));
                return;
            }

            if (decoded is AskSpaceStatus)
            {
                Self.Tell(new RemoteAnswer(message.From, request.Number, SpaceStatus.Of(views.Current, statistics.Store)));
                return;
            }

            // Another node asks on behalf of a client. A malformed request gets no answer.
            var self = Self;
            var receiver = decoded switch
            {
                OpenSpaceSnapshot or KeepSpaceSnapshot or ReadSpaceSnapshot or CloseSpaceSnapshot => Snapshots(),
                ReadWatch or EndWatch => watches ??= StartWatches(),
                _ => host.Gateway,
            };
            receiver.Tell(decoded, new ReplyRef(
                ((IInternalActorRef)self).Provider,
                answer => self.Tell(new RemoteAnswer(message.From, request.Number, answer), ActorRefs.NoSender)));
        }
    }

    /// <summary>
    /// A replica without data refuses every request, because its answer would be "no keys". A replica also refuses clients if it might no
    /// longer learn of new commits: if the table no longer assigns a replica to this node, the Raft group may have removed the node
    /// already. The sender then asks another member.
    /// </summary>
    private bool MayServe(object request) => !isLeaving && (isComplete || views.WasReady) && request switch
    {
        ClientWrite or ClientRead or ClientReadSeveral or ClientListing => stewardship.IsWanted,
        ReadWatch => views.Current.IsReady,
        AskSpaceStatus => SpaceStatus.Of(views, statistics.Store) is not null,
        _ => true,
    };

    /// <summary>The actor that keeps snapshots for other nodes. Most replicas never need one.</summary>
    private IActorRef Snapshots()
    {
        if (snapshots is null)
        {
            var (serving, node) = (new KeyValueService(host.Gateway, views, setup.Gateway.RequestTimeout), setup.Identity.Self);
            var replica = new GroupReplica(serving, stewardship.Space.Prefix, host.Actors!.Store, checkpoints);
            var firstNumber = setup.Random.NextInt64(long.MaxValue / 2);
            var props = ActorProps.Of(() => new SpaceSnapshotsActor(node, replica.OpenAsync, setup.Now, firstNumber));
            snapshots = Context.ActorOf(props, "backups");
        }

        return snapshots;
    }

    private IActorRef StartWatches() =>
        Context.ActorOf(ActorProps.Of(() => new WatchPagesActor(host.Gateway, MostBytesOfPage, setup.Now)), "watches");

    private void OnPrepareToStop(PrepareToStop message)
    {
        if (host.Actors is { } running && !isLeaving)
        {
            running.Consensus.Forward(message);
        }
        else
        {
            Sender.Tell(LeadershipHandedOver.Instance);
        }
    }

    private void OnClosing(GatewayClosing message)
    {
        if (isLeaving)
        {
            Sender.Tell(GatewayDrained.Instance);
        }
        else
        {
            (watches ?? host.Gateway).Forward(message);
        }
    }

    private void OnLook()
    {
        if (stewardship.MayLeave)
        {
            Leave();
        }
        else if (!isLeaving && host.Actors is not null)
        {
            stewardship.Look();
        }
    }

    /// <summary>Answers the pending requests, stops the actors, and deletes the data.</summary>
    private void Leave()
    {
        if (!isLeaving && host.Actors is not null)
        {
            isLeaving = true;
            (watches ?? host.Gateway).Tell(GatewayClosing.Instance);
        }
    }

    private void StopActors()
    {
        // Stop the actors only once, even if the gateway reports several times that it has no pending requests.
        if (stopping == 0)
        {
            foreach (var actor in Context.GetChildren())
            {
                stopping++;
                Context.Watch(actor);
                Context.Stop(actor);
            }
        }
    }

    private void OnActorStopped()
    {
        if (--stopping > 0)
        {
            return;
        }

        if (retiredLog is not null)
        {
            Context.Parent.Tell(new ReplicaRetired(retiredLog));
            Context.Stop(Self);
        }
        else
        {
            setup.JournalActor.Tell(new ForgetLog(group));
        }
    }

    private void ClearCheckpoint()
    {
        // Replace the checkpoint with an empty one. It is safe for the node to stop before the replacement is done, because the journal
        // already records that the old checkpoint is obsolete.
        var self = Self;
        void Tell(Keva.Journal.StorageProblem? problem) => self.Tell(new CheckpointCleared(problem), ActorRefs.NoSender);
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

    private void OnCheckpointCleared(CheckpointCleared message)
    {
        if (message.Problem is { } problem)
        {
            NodeLog.ReplicaNotDeleted(setup.Logger, stewardship.Name, problem.Message);
        }
        else
        {
            NodeLog.ReplicaDeleted(setup.Logger, stewardship.Name);
        }

        Context.Parent.Tell(ReplicaGone.Instance);
        Context.Stop(Self);
    }

    private sealed record RemoteAnswer(NodeId To, long Number, object Answer);

    private sealed record CheckpointCleared(Keva.Journal.StorageProblem? Problem);
}
