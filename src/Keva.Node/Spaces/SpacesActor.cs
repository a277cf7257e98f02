using System.Globalization;
using System.Text;
using Akka.Actor;
using Keva.Journal.Checkpoints;
using Keva.Node.Consensus;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Membership;
using Keva.Node.Remoting;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Store;

namespace Keva.Node.Spaces;

/// <summary>
/// Runs this node's actors for all spaces. Each space gets a <see cref="RemoteSpaceActor"/> that asks other nodes, and a
/// <see cref="SpaceReplicaActor"/> if the table of spaces assigns a replica to this node. If this node leads the cluster's main Raft group
/// (group 0), this actor also decides where replicas should be.
/// </summary>
internal sealed class SpacesActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(500);

    private readonly SpaceReplicaSetup setup;
    private readonly SpacePlacement placement;
    private readonly SortedDictionary<uint, HostedSpace> hosted = [];

    // The open checkpoint stores, by Raft group. A new replica of the same space reuses the open store, because only one store can have a
    // checkpoint file open.
    private readonly Dictionary<uint, ICheckpointStore> checkpoints = [];

    // The replica actors that are still running although their space was deleted, each with the number of its Raft group.
    private readonly Dictionary<IActorRef, uint> ending = [];
    private readonly RequestToAll handovers = new(LeadershipHandedOver.Instance);
    private readonly RequestToAll drains = new(GatewayDrained.Instance);
    private IReadOnlyDictionary<NodeId, IActorRef> peers = new Dictionary<NodeId, IActorRef>();
    private SpaceTable table = SpaceTable.Empty;
    private bool isPlacing;
    private uint replicasStarted;

    public SpacesActor(SpaceReplicaSetup setup)
    {
        this.setup = setup;
        placement = new SpacePlacement(setup.ReplaceAfter);
        Receive<SpacesChanged>(OnSpaces);
        Receive<LookAtSpace>(_ => OnLook());
        Receive<ReplicaLoaded>(message => OnReplica(host => host.Loaded = message));
        Receive<ReplicaGone>(_ => OnReplicaGone());
        Receive<WriteOutcome>(_ => { isPlacing = false; });
        Receive<PrepareToStop>(message => handovers.Begin(message, Sender, [.. Replicas]));
        Receive<GatewayClosing>(message => drains.Begin(message, Sender, [.. Replicas]));
        Receive<LeadershipHandedOver>(_ => handovers.OnAnswer(Sender));
        Receive<GatewayDrained>(_ => drains.OnAnswer(Sender));
        Receive<PeersChanged>(message => peers = message.Actors);
        Receive<PeerConnected>(_ => { });
        Receive<PeerDisconnected>(_ => { });
        Receive<RequestNotServed>(OnNotServed);
        setup.MembershipActor.Tell(WatchPeers.Instance);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private IEnumerable<IActorRef> Replicas => hosted.Values.Select(host => host.Replica).OfType<IActorRef>();

    // If a replica fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    private void OnNotServed(RequestNotServed message)
    {
        if (peers.TryGetValue(message.From, out var peer))
        {
            peer.Tell(new SendToPeer(message.From, message.Group, new ClientAnswer(message.Number, SpaceRequests.NotServed)));
        }
    }

    private void OnSpaces(SpacesChanged message)
    {
        table = message.Table;
        var leaders = SpacePlacement.PreferredLeaders(table);
        foreach (var space in table.All)
        {
            var change = new SpaceChanged(space, leaders[space.Group]);
            if (!hosted.TryGetValue(space.Group, out var host))
            {
                var remote = ActorProps.Of(() => new RemoteSpaceActor(setup, change));
                hosted.Add(
                    space.Group,
                    host = new HostedSpace(
                        change, Context.ActorOf(remote, NameOf("remote", space)), new ClusterViewHolder(setup.InitialView))
                    {
                        HadReplica = setup.HasCheckpoint(new GroupId(space.Group)),
                    });
                RegisterRemote(host);
            }

            host.Change = change;
            host.Remote.Tell(change);
            host.Replica?.Tell(change);
            Host(host);
        }

        foreach (var (group, host) in hosted.Where(entry => table.All.All(space => space.Group != entry.Key)).ToArray())
        {
            hosted.Remove(group);
            setup.Directory.Remove(group);
            host.Remote.Tell(SpaceDropped.Instance);
            if (host.Replica is { } replica)
            {
                replica.Tell(SpaceDropped.Instance);
                ending.Add(replica, group);
            }
            else
            {
                DeleteCheckpoints(group);
            }
        }

        if (table.IsEmpty)
        {
            Timers.Cancel(LookAtSpace.Instance);
        }
        else if (!Timers.IsTimerActive(LookAtSpace.Instance))
        {
            Timers.StartPeriodicTimer(LookAtSpace.Instance, LookAtSpace.Instance, BetweenLooks, BetweenLooks);
        }
    }

    private static string NameOf(string kind, Space space) => string.Create(CultureInfo.InvariantCulture, $"{kind}-{space.Group}");

    /// <summary>
    /// Registers the space's proxy, its <see cref="RemoteSpaceActor"/>, as the receiver of other nodes' messages for the space. A replica
    /// registers itself when it has started, and the last registration counts. The proxy must not register itself: if it ran late, it would
    /// replace the replica's registration, and the replica would never hear from its leader.
    /// </summary>
    private void RegisterRemote(HostedSpace host) =>
        setup.MembershipActor.Tell(new ConsensusStarted(new GroupId(host.Change.Space.Group)), host.Remote);

    /// <summary>Starts the replica if there should be one, and chooses how clients' requests reach the space.</summary>
    private void Host(HostedSpace host)
    {
        var space = host.Change.Space;
        var isWanted = SpaceMembers.Wanted(space).IsVoter(setup.Identity.Self);
        if (host.Replica is null
            && (isWanted || (!host.HasLeft && (host.HadReplica || SpaceMembers.Known(space).IsVoter(setup.Identity.Self)))))
        {
            if (!checkpoints.TryGetValue(space.Group, out var checkpoint))
            {
                checkpoints.Add(space.Group, checkpoint = setup.OpenCheckpoints(new GroupId(space.Group)));
            }

            // Each replica numbers its writes from 1, and the space's log may still contain the writes of an earlier replica on this node.
            // A session of its own keeps the new replica from answering a client with the result of such an old write.
            replicasStarted++;
            var session = setup.Gateway.Session + replicasStarted;

            // Random is not thread-safe, so each actor gets its own instance.
            var own = setup with { Gateway = setup.Gateway with { Session = session }, Random = new Random(setup.Random.Next()) };
            var (change, remote) = (host.Change, host.Remote);
            host.Replica = Context.ActorOf(
                ActorProps.Of(() => new SpaceReplicaActor(own, change, checkpoint, remote)), NameOf($"replica{replicasStarted}", space));
        }

        host.ShowRoute(setup.Directory, isWanted);
    }

    private void OnReplica(Action<HostedSpace> change)
    {
        if (hosted.Values.FirstOrDefault(host => Sender.Equals(host.Replica)) is { } host)
        {
            change(host);
            Host(host);
        }
    }

    private void OnReplicaGone()
    {
        if (hosted.Values.FirstOrDefault(host => Sender.Equals(host.Replica)) is { } host)
        {
            // If the space needs a replica here again, the next check starts a new one.
            (host.Replica, host.Loaded, host.HasLeft) = (null, null, true);
            RegisterRemote(host);
            host.ShowRoute(setup.Directory, isWanted: false);
        }
        else if (ending.Remove(Sender, out var group))
        {
            DeleteCheckpoints(group);
        }
    }

    private void DeleteCheckpoints(uint group)
    {
        if (checkpoints.Remove(group))
        {
            setup.DeleteCheckpoints(new GroupId(group));
        }
    }

    private void OnLook()
    {
        foreach (var host in hosted.Values)
        {
            Host(host);
            host.Replica?.Tell(LookAtSpace.Instance);
        }

        var view = setup.Views.Current;
        if (view.Leader != setup.Identity.Self)
        {
            placement.Forget();
        }
        else if (!isPlacing && placement.Next(view, table, setup.Now()) is var (space, wanted))
        {
            isPlacing = true;
            NodeLog.SpaceMoving(
                setup.Logger, Encoding.UTF8.GetString(space.Prefix.Span), string.Join(", ", wanted.Members.Select(member => member.Name)));
            setup.Cluster.Tell(new ClientWrite(SpaceChanges.Move(space, wanted), WriteRouting.Forward));
        }
    }

    /// <summary>This node's actors and state for one space.</summary>
    private sealed class HostedSpace(SpaceChanged change, IActorRef remote, ClusterViewHolder remoteViews)
    {
        private readonly SpaceRoute toOthers = new(remote, remoteViews, Replica: null);
        private SpaceRoute? shown;

        public SpaceChanged Change { get; set; } = change;

        public IActorRef Remote => remote;

        /// <summary>The replica; null if there is none.</summary>
        public IActorRef? Replica { get; set; }

        /// <summary>
        /// Whether this node had a replica before its last restart. If the space's members are changed twice in quick succession, the table
        /// of spaces may no longer list this node while the Raft group still needs this replica. So the replica stays until the group has
        /// removed it.
        /// </summary>
        public bool HadReplica { get; init; }

        /// <summary>Whether the space's Raft group has removed an earlier replica on this node.</summary>
        public bool HasLeft { get; set; }

        /// <summary>Set once the replica has loaded its data.</summary>
        public ReplicaLoaded? Loaded { get; set; }

        /// <summary>
        /// Publishes the route to the space. While the local replica is still receiving its data or is about to be removed, requests go to
        /// other members.
        /// </summary>
        public void ShowRoute(SpaceDirectory directory, bool isWanted)
        {
            var isServing = isWanted && Loaded is { } loaded && (loaded.IsComplete || loaded.Route.Views.Current.IsReady);
            var route = isServing ? Loaded!.Route : toOthers;
            if (!ReferenceEquals(route, shown))
            {
                shown = route;
                directory.Set(Change.Space.Group, route);
            }
        }
    }
}
