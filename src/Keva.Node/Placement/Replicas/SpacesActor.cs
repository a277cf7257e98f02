using System.Globalization;
using System.Text;
using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Base;
using Keva.Node.Base.Dispatch;
using Keva.Node.Consensus;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Events;
using Keva.Node.Placement.Moves;
using Keva.Node.Placement.Removals;
using Keva.Node.Placement.Repairs;
using Keva.Node.Remoting;
using Keva.Node.Routing;
using Keva.Node.Routing.Forwarding;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Placement.Replicas;

/// <summary>
/// Runs this node's actors for all spaces: the forwarding to and from other nodes, and a <see cref="SpaceReplicaActor"/> for each replica
/// that the table of spaces assigns to this node. If this node leads group 0, this actor also decides where replicas should be.
/// </summary>
internal sealed class SpacesActor : ReceiveActor, IWithTimers
{
    /// <summary>At every this many looks, the node asks the members of the other spaces for their status.</summary>
    private const int LooksBetweenSurveys = 4;

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenConfirmations = TimeSpan.FromMilliseconds(50);

    private static readonly SpaceStatus NotLoaded =
        SpaceStatus.Unknown(new KevaFailure(KevaError.NotReady, "it is still loading its data"));

    private readonly SpaceReplicaSetup setup;
    private readonly SpaceJudge judge;
    private readonly SpacePlacement placement;
    private readonly MarkExpiry marks = new();
    private readonly SortedDictionary<uint, HostedSpace> hosted = [];

    // The open checkpoint stores, by Raft group. A new replica of the same space reuses the open store, because only one store can have a
    // checkpoint file open.
    private readonly Dictionary<uint, ICheckpointStore> checkpoints = [];

    // The actors that are still running although their space is no longer in the table, each with the number of its Raft group.
    private readonly Dictionary<IActorRef, uint> ending = [];
    private readonly RequestToAll handovers = new(LeadershipHandedOver.Instance);
    private readonly RequestToAll drains = new(GatewayDrained.Instance);

    private readonly ForwardingActors forwarding;
    private SpaceTable table = SpaceTable.Empty;

    // Whether the table is at least as new as this process. Null until the table has a space.
    private bool? isConfirmed;
    private IActorRef? mover;
    private bool isWriting;
    private uint replicasStarted;
    private int looks;

    public SpacesActor(SpaceReplicaSetup setup, SpaceJudge judge, ForwardingSetup forwardingSetup, InboundPeers inbound)
    {
        (this.setup, this.judge) = (setup, judge);
        forwarding = new ForwardingActors(Context, forwardingSetup, inbound);
        placement = new SpacePlacement(setup.ReplaceAfter)
        {
            IsStuck = space => judge.Judge(space, setup.Views.Current).HasMajority == false,
        };
        Receive<SpacesChanged>(OnSpaces);
        Receive<LookAtSpace>(_ => OnLook());
        Receive<ReadOutcome>(OnConfirmation);
        Receive<ConfirmTable>(_ => AskForConfirmation());
        Receive<StatusReported>(OnStatus);
        Receive<ReplicaLoaded>(OnReplicaLoaded);
        Receive<ReplicaCloses>(OnReplicaCloses);
        Receive<ReplicaGone>(_ => OnReplicaGone());
        Receive<ReplicaRetired>(OnReplicaRetired);
        Receive<OpenSeed>(message => hosted.GetValueOrDefault(message.Group)?.Seeder?.Forward(message));
        Receive<SeedPlanted>(OnSeedPlanted);
        Receive<Terminated>(message => OnEnded(message.ActorRef));
        Receive<WriteOutcome>(OnWritten);
        Receive<PrepareToStop>(message => handovers.Begin(message, Sender, [.. Replicas]));
        Receive<GatewayClosing>(message => drains.Begin(message, Sender, [.. Replicas]));
        Receive<LeadershipHandedOver>(_ => handovers.OnAnswer(Sender));
        Receive<GatewayDrained>(_ => drains.OnAnswer(Sender));
        Receive<PeersChanged>(forwarding.OnPeers);
        Receive<PeerConnected>(forwarding.OnConnected);
        Receive<PeerDisconnected>(forwarding.OnDisconnected);
        Receive<RequestReceived>(message => forwarding.Responder.Tell(message));
        Receive<FindReplica>(OnFindReplica);
        Receive<ReplicaInspected>(OnInspected);
        Receive<AskMember>(message => ForwarderActor.GatewayOf(forwarding.Forwarder, GroupId.Zero).Forward(message));
        Receive<CountWatches>(message => Sender.Tell(new WatchCount(setup.Directory.Watches.CountAbove(message.Prefix))));
        var started = setup.Now();
        Receive<AskKeyUse>(_ => Sender.Tell(new KeyUseReport((long)(setup.Now() - started).TotalSeconds, setup.Directory.Use.All)));
        setup.MembershipActor.Tell(WatchPeers.Instance);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<IActorRef> Replicas => hosted.Values.Select(host => host.Replica).OfType<IActorRef>();

    private NodeId ThisNode => setup.Identity.Self;

    // If a replica fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    private static string NameOf(string kind, Space space) => string.Create(CultureInfo.InvariantCulture, $"{kind}-{space.Group}");

    private SpaceStatus Describe(FindReplica request)
    {
        var host = isConfirmed == true || request.AcceptsOldTable ? hosted.GetValueOrDefault(request.Group) : null;
        var status = host?.Describe(setup);
        if (status is not { LastEntry: not null, Content: null })
        {
            return status ?? NotLoaded;
        }

        // An inspection takes as much memory as the replica, so only one runs at a time.
        if (!hosted.Values.Any(one => one.IsInspecting))
        {
            host!.IsInspecting = true;
            host.Replica!.Tell(InspectReplica.Instance);
        }

        return NotLoaded;
    }

    private void OnInspected(ReplicaInspected message)
    {
        if (hosted.TryGetValue(message.Group, out var host))
        {
            (host.Inspected, host.IsInspecting) = (message, false);
        }
    }

    private void OnFindReplica(FindReplica message)
    {
        if (message.Node != ThisNode && hosted.TryGetValue(message.Group, out var host))
        {
            host.Remote.Forward(new AskMember(message.Node, DescribeReplica.Instance));
        }
        else
        {
            Sender.Tell(Describe(message));
        }
    }

    private void OnSpaces(SpacesChanged message)
    {
        var hasMoves = GroupsWithoutLayout.MayHaveMovedKeys(message.Table);
        var isOnlyLayout = hasMoves && message.Table.HasSameGroups(table);
        ReportReplacements(message.Table);
        table = message.Table;
        mover ??= hasMoves ? Context.ActorOf(ActorProps.Of(() => new MoverActor(setup, judge)), "mover") : null;
        if (isOnlyLayout)
        {
            return;
        }

        if (isConfirmed is null && !table.IsEmpty && (isConfirmed = setup.Views.WasReady) == false)
        {
            AskForConfirmation();
        }

        foreach (var (group, host) in hosted.Where(entry => table.All.All(space => space.Group != entry.Key)).ToArray())
        {
            Drop(group, host);
        }

        var leaders = SpacePlacement.PreferredLeaders(table);
        foreach (var space in table.All)
        {
            var change = new SpaceChanged(space, leaders[space.Group]);
            var host = hosted.GetValueOrDefault(space.Group) ?? Add(change);
            host.Change = change;
            forwarding.Forwarder.Tell(change);
            host.Replica?.Tell(change);
            Host(host);
        }

        if (table.IsEmpty && table.Leaving.IsEmpty)
        {
            Timers.Cancel(LookAtSpace.Instance);
        }
        else if (!Timers.IsTimerActive(LookAtSpace.Instance))
        {
            Timers.StartPeriodicTimer(LookAtSpace.Instance, LookAtSpace.Instance, BetweenLooks, BetweenLooks);
        }
    }

    // A node that starts replays old changes, which are no news.
    private void ReportReplacements(SpaceTable next)
    {
        foreach (var sentence in setup.Views.WasReady ? SpaceNews.Replacements(table, next) : [])
        {
            setup.Cluster.Tell(new ReportEvent(ClusterEventKind.SpaceReplaced, sentence));
        }
    }

    private HostedSpace Add(SpaceChanged change)
    {
        var remote = ForwarderActor.GatewayOf(forwarding.Forwarder, new GroupId(change.Space.Group));
        var host = new HostedSpace(change, remote, new ClusterViewHolder(setup.InitialView))
        {
            HadReplica = setup.HasCheckpoint(new GroupId(change.Space.Group)),
        };
        hosted.Add(change.Space.Group, host);
        return host;
    }

    private void Drop(uint group, HostedSpace host)
    {
        hosted.Remove(group);
        judge.Forget(group);
        setup.Directory.Remove(group);
        forwarding.Forwarder.Tell(new GroupDropped(new GroupId(group)));
        var isOrigin = SuccessorOf(group) is not null;
        if (host.Replica is { } replica)
        {
            replica.Tell(isOrigin ? RetireReplica.Instance : SpaceDropped.Instance);
            ending.Add(replica, group);
        }
        else if (host.Seeder is { } seeder)
        {
            ending.Add(Context.Watch(seeder), group);
            Context.Stop(seeder);
        }
        else if (!isOrigin)
        {
            DeleteCheckpoints(group);
        }
    }

    /// <summary>The space that this node must rebuild from its replica of the given group; null if there is none.</summary>
    private Space? SuccessorOf(uint group) =>
        table.All.FirstOrDefault(space => table.SeedOf(space) is { Origin: { } origin } seed
            && origin.Group == group && seed.Node == ThisNode.Value);

    /// <summary>
    /// A linearizable read succeeds only on a member, and only after this node has applied everything that was committed. The store sends
    /// each new table to this actor before it answers the read.
    /// </summary>
    private void AskForConfirmation() => setup.Cluster.Tell(new ClientRead(SystemKeys.Spaces, ReadConsistency.Linearizable));

    private void OnConfirmation(ReadOutcome outcome)
    {
        if (outcome.Error is not null)
        {
            Timers.StartSingleTimer(ConfirmTable.Instance, ConfirmTable.Instance, BetweenConfirmations);
            return;
        }

        isConfirmed = true;
        foreach (var host in hosted.Values)
        {
            host.Replica?.Tell(TableConfirmed.Instance);
            Host(host);
        }
    }

    /// <summary>Starts the replica if there should be one, and chooses how clients' requests reach the space.</summary>
    private void Host(HostedSpace host)
    {
        if (table.SeedOf(host.Space) is { } seed)
        {
            Seed(host, seed);
        }
        else if (host.Seeder is { } seeder)
        {
            // The table was old, and the seed was planted before this process started.
            Context.Watch(seeder);
            Context.Stop(seeder);
        }
        else if (host.Replica is null && host.NeedsReplica(ThisNode))
        {
            StartReplica(host);
        }

        host.ShowRoute(setup.Directory, ThisNode, isConfirmed == true);
    }

    private void StartReplica(HostedSpace host)
    {
        // Each replica numbers its writes from 1, and the space's log may still contain the writes of an earlier replica on this node. A
        // session of its own keeps the new replica from answering a client with the result of such an old write.
        replicasStarted++;
        var session = setup.Gateway.Session + replicasStarted;

        // Random is not thread-safe, so each actor gets its own instance.
        var own = setup with { Gateway = setup.Gateway with { Session = session }, Random = new Random(setup.Random.Next()) };
        var (change, responder, checkpoint) = (host.Change, forwarding.Responder, CheckpointsOf(host.Space.Group));
        host.Replica = Context.ActorOf(
            ActorProps.Of(() => new SpaceReplicaActor(own, change, checkpoint, responder)),
            NameOf($"replica{replicasStarted}", host.Space));
        if (isConfirmed == true)
        {
            host.Replica.Tell(TableConfirmed.Instance);
        }
    }

    private void Seed(HostedSpace host, SpaceSeed seed)
    {
        var isOriginRunning = seed.Origin is { } running && ending.ContainsValue(running.Group);
        if (seed.Node == ThisNode.Value && host is { Seeder: null, IsPlanted: false } && isConfirmed == true && !isOriginRunning)
        {
            var (space, target) = (host.Space, CheckpointsOf(host.Space.Group));
            var origin = seed.Origin is { } former ? new SeedOrigin(former, CheckpointsOf(former.Group), host.OriginLog) : null;
            host.OriginLog = null;
            host.Seeder = Context.ActorOf(ActorProps.Of(() => new SeedActor(setup, space, target, origin)), NameOf("seed", space));
        }
    }

    private void OnSeedPlanted(SeedPlanted message)
    {
        if (hosted.TryGetValue(message.Group, out var host) && host.Seeder is { } seeder)
        {
            Context.Stop(seeder);
            (host.Seeder, host.IsPlanted) = (null, true);
            if (table.SeedOf(host.Space)?.Origin is { } origin)
            {
                DeleteCheckpoints(origin.Group);
            }

            WriteNextChange();
        }
    }

    private void OnReplicaLoaded(ReplicaLoaded message)
    {
        if (hosted.Values.FirstOrDefault(host => Sender.Equals(host.Replica)) is { } host)
        {
            host.Loaded = message with { Route = message.Route with { Others = host.Remote } };
            Host(host);
        }
    }

    // A replica may end while the node stops, before its actors have answered. The node must not wait for those answers.
    private void StopAwaiting(IActorRef replica)
    {
        handovers.OnAnswer(replica);
        drains.OnAnswer(replica);
    }

    // The table may want a replica here again while this one closes. Clients must not return to this one, because it would never answer.
    private void OnReplicaCloses(ReplicaCloses message)
    {
        if (hosted.Values.FirstOrDefault(host => Sender.Equals(host.Replica)) is { } host)
        {
            host.IsClosing = true;
            host.ShowRoute(setup.Directory, ThisNode, isConfirmed == true);
        }

        forwarding.Responder.Forward(message);
    }

    private void OnReplicaGone()
    {
        StopAwaiting(Sender);
        if (hosted.Values.FirstOrDefault(host => Sender.Equals(host.Replica)) is { } host)
        {
            // If the space needs a replica here again, the next check starts a new one.
            (host.Replica, host.Loaded, host.HasLeft) = (null, null, true);
            (host.Inspected, host.IsInspecting, host.IsClosing) = (null, false, false);
            host.ShowRoute(setup.Directory, ThisNode, isConfirmed == true);
        }
        else
        {
            OnEnded(Sender);
        }
    }

    private void OnReplicaRetired(ReplicaRetired message)
    {
        StopAwaiting(Sender);
        if (SuccessorOf(ending[Sender]) is { } successor)
        {
            ending.Remove(Sender);
            hosted[successor.Group].OriginLog = message.Log;
            Host(hosted[successor.Group]);
        }
        else
        {
            OnEnded(Sender);
        }
    }

    private void OnEnded(IActorRef actor)
    {
        if (ending.Remove(actor, out var group) && SuccessorOf(group) is null)
        {
            DeleteCheckpoints(group);
        }
        else if (hosted.Values.FirstOrDefault(host => actor.Equals(host.Seeder)) is { } host)
        {
            host.Seeder = null;
        }
    }

    private ICheckpointStore CheckpointsOf(uint group) =>
        checkpoints.TryGetValue(group, out var open) ? open : checkpoints[group] = setup.OpenCheckpoints(new GroupId(group));

    private void DeleteCheckpoints(uint group)
    {
        if (checkpoints.Remove(group))
        {
            setup.DeleteCheckpoints(new GroupId(group));
        }
    }

    private void OnLook()
    {
        var isSurveyDue = looks++ % LooksBetweenSurveys == 0;
        foreach (var host in hosted.Values)
        {
            Host(host);
            host.Replica?.Tell(LookAtSpace.Instance);
            if (host is { IsAsking: false, LacksStatus: true } && (isSurveyDue || !judge.HasReportOf(host.Space)))
            {
                AskForStatus(host);
            }
        }

        WriteNextChange();
    }

    private void AskForStatus(HostedSpace host)
    {
        var (self, group) = ((IInternalActorRef)Self, host.Space.Group);
        host.IsAsking = true;
        host.Remote.Tell(
            AskSpaceStatus.Instance,
            new ReplyRef(self.Provider, status => self.Tell(new StatusReported(group, (SpaceStatus)status), ActorRefs.NoSender)));
    }

    private void OnStatus(StatusReported message)
    {
        if (hosted.TryGetValue(message.Group, out var host))
        {
            host.IsAsking = false;
            judge.Note(host.Space, message.Status);
        }
    }

    private void OnWritten(WriteOutcome outcome)
    {
        isWriting = false;
        if (outcome.Transaction is { Succeeded: true })
        {
            // When a node is lost, many spaces need a new replica at once.
            WriteNextChange();
        }
    }

    private void WriteNextChange()
    {
        if (!isWriting && NextChange() is { } change)
        {
            isWriting = true;
            setup.Cluster.Tell(new ClientWrite(change, WriteRouting.Forward));
        }
    }

    private Transaction? NextChange()
    {
        var view = setup.Views.Current;
        if (hosted.Values.FirstOrDefault(host => host.IsPlanted && table.SeedOf(host.Space) is not null) is { Space: var planted })
        {
            return SpaceChanges.Sprout(planted, table.SeedOf(planted)!);
        }

        var expired = PossibleVoters.AreEnabled(view.CommandVersion) ? null : marks.FindExpired(table, setup.Now());
        if (view.Leader != ThisNode)
        {
            placement.Forget();
            return null;
        }

        if (expired is { } mark)
        {
            return SpaceChanges.Expire(mark);
        }

        if (placement.Next(view, table, setup.Now()) is var (space, wanted))
        {
            NodeLog.SpaceMoving(
                setup.Logger, Encoding.UTF8.GetString(space.Prefix.Span), string.Join(", ", wanted.Members.Select(member => member.Name)));
            return SpaceChanges.Move(space, wanted);
        }

        // If a node that has left joins again, it can get replicas at once.
        return table.Leaving.Select(id => new NodeId(id)).FirstOrDefault(id => !view.IsMember(id)) is { IsNone: false } gone
            ? SpaceChanges.Unmark(gone)
            : null;
    }

    private sealed record StatusReported(uint Group, SpaceStatus Status);

    private sealed record ConfirmTable
    {
        public static readonly ConfirmTable Instance = new();
    }
}
