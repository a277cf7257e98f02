using Akka.Actor;
using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gossip;
using Keva.Node.Membership.Joining;
using Keva.Raft;

namespace Keva.Node.Membership;

/// <summary>
/// Receives every report about other nodes and about this node's own membership, and passes the report to the classes that need it.
/// <see cref="NodeBootstrap"/> finds or forms the cluster. <see cref="PeerConnections"/> connects to the other nodes.
/// <see cref="RaftMembership"/> tracks which nodes are members.
/// </summary>
/// <remarks>
/// These classes share one mailbox, because several of them must handle the same report, and in a fixed order. For example, the consensus
/// actor must first be given the actor that sends messages to a peer, and only then be notified that the peer is connected.
/// </remarks>
internal sealed class MembershipActor : ReceiveActor, IWithTimers
{
    private readonly MembershipActorSetup setup;
    private readonly IActorRef serf;
    private readonly PeerConnections connections;
    private readonly NodeBootstrap bootstrap;
    private readonly LateClaims claims;
    private readonly ConsensusStart start;
    private readonly RaftMembership members;
    private readonly LeaveRequests leaving;
    private readonly ActorClusterLink actorCluster;
    private IActorRef? consensus;

    public MembershipActor(MembershipActorSetup setup)
    {
        this.setup = setup;
        var identity = setup.Identities.Current;
        serf = Context.ActorOf(setup.Gossip(identity, Self), "serf");
        ActorRegistry.For(Context.System).Register<SerfActor>(serf);
        var clustering = setup.Clustering is { } clusteringOf ? Context.ActorOf(clusteringOf(Self), "clustering") : ActorRefs.Nobody;

        connections = new PeerConnections(setup, identity.Node, Context, serf);
        bootstrap = new NodeBootstrap(setup, connections, serf, Self, this);
        claims = new LateClaims(setup, Self);
        start = new ConsensusStart(setup.Options.ElectionTimeout, setup.Identities, Context.Parent, Self, this);
        leaving = new LeaveRequests(identity.Node, serf, setup.Logger);
        members = new RaftMembership(setup, identity.Node, leaving, Self, this);
        actorCluster = new ActorClusterLink(identity.Node, clustering, connections);
        ReceiveMessages();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsInCluster => bootstrap.Identity.IsFormed;

    private ClusterId Cluster => new(bootstrap.Identity.Cluster);

    // If a child actor fails, the whole node fails.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Escalate, loggingEnabled: false);

    protected override void PostStop() => setup.Founding.IsListening = false;

    protected override void PreStart()
    {
        bootstrap.Begin();
        if (IsInCluster)
        {
            EnterCluster(hasRunBefore: true);
        }
    }

    private void ReceiveMessages()
    {
        Receive<ReportDue>(_ => bootstrap.Report());
        Receive<HoldFormation>(bootstrap.OnHold);
        Receive<ListeningEnded>(_ => bootstrap.OnListeningEnded());
        Receive<BackupsSurveyed>(bootstrap.OnBackups);
        Receive<ClaimReceived>(OnClaim);
        Receive<ClaimSaved>(message => throw new NodeClaimedException(message.Address, setup.Options.Identity));
        Receive<IdentitySaved>(OnIdentitySaved);
        Receive<ElectionTimeoutSaved>(start.OnSaved);
        Receive<FormerLeaseExpired>(_ => start.OnFormerLeaseExpired());
        Receive<ConsensusStarted>(OnConsensusStarted);

        Receive<GossipPeersChanged>(OnGossip);
        Receive<OwnNameLost>(message => throw new NodeStartException(message.Reason));
        Receive<GreetingReceived>(OnInboundGreeting);
        Receive<PeerUp>(OnPeerUp);
        Receive<PeerDown>(OnPeerDown);
        Receive<PeerUnreachable>(bootstrap.OnUnreachable);
        Receive<WatchPeers>(_ => connections.AddWatcher(Sender));
        Receive<Terminated>(message => connections.RemoveWatcher(message.ActorRef));

        Receive<ConfigurationInForce>(OnConfiguration);
        Receive<AdmissionSaved>(message => message.Require());
        Receive<RemovalDue>(_ => OnRemovalDue());
        Receive<MembershipHasEnded>(_ => OnMembershipEnded());
        Receive<LeaveCluster>(message => leaving.Add(Sender, members.IsInConfiguration ? consensus : null, message.MinVoters));
        Receive<ConfigurationChangeEnded>(leaving.OnRemovalEnded);
        Receive<GossipLeft>(_ => leaving.OnLeft());

        Receive<ActorClusterSeen>(OnActorCluster);
        Receive<LeadershipChanged>(actorCluster.OnLeadership);
    }

    private void OnIdentitySaved(IdentitySaved message)
    {
        message.Require();
        bootstrap.OnSaved();
        EnterCluster(hasRunBefore: false);
        connections.RepeatGreetings();
    }

    private void EnterCluster(bool hasRunBefore)
    {
        var identity = bootstrap.Identity;
        claims.Begin(identity);
        members.Begin(identity.IsAdmitted, hasRunBefore);
        start.Begin(new ClusterEntered(bootstrap.StandsFirst, bootstrap.ClusterName, identity.ElectionTimeout));
    }

    private void OnClaim(ClaimReceived claim)
    {
        if (!IsInCluster)
        {
            bootstrap.OnClaim(claim);
        }
        else if (claim.Remote.Cluster != Cluster)
        {
            claims.OnClaim(claim);
        }
    }

    private void OnConsensusStarted(ConsensusStarted message)
    {
        if (message.Group == GroupId.Zero)
        {
            consensus = Sender;
            OnClusterConsensusStarted();
        }

        connections.AddWatcher(Sender);
        setup.Inbound.Serve(message.Group, Sender);
    }

    private void OnClusterConsensusStarted()
    {
        foreach (var remote in connections.Connected.Where(remote => remote.Cluster == Cluster))
        {
            connections.OnGreeting(remote);
        }

        FollowGossip();
        actorCluster.OnConsensusStarted(Sender);
        PublishTags();
        connections.JoinGossip();
    }

    private void OnGossip(GossipPeersChanged message)
    {
        connections.GossipPeers = message.Peers;
        if (IsInCluster)
        {
            FollowGossip();
        }
        else
        {
            bootstrap.OnGossip(message);
        }
    }

    private void FollowGossip()
    {
        var peers = connections.GossipPeers.Where(peer => peer.Cluster == Cluster && peer.ClusterName == bootstrap.ClusterName).ToArray();
        connections.OnGossip(peers);
        consensus?.Tell(new CandidatesChanged(peers));
        ConnectToCluster();
    }

    private void OnInboundGreeting(GreetingReceived message)
    {
        OnGreeting(message.Remote);
        connections.OnSeen(message.Remote);
    }

    private void OnGreeting(PeerHello remote)
    {
        if (!IsInCluster)
        {
            bootstrap.OnGreeting(remote);
        }
        else if (remote.Cluster == Cluster)
        {
            setup.Founding.Forget(remote.Name);
            connections.OnGreeting(remote);
            ConnectToCluster();
        }
    }

    private void OnPeerUp(PeerUp message)
    {
        if (!connections.OnUp(Sender, message))
        {
            return;
        }

        bootstrap.OnReachable(message.Address);
        OnGreeting(message.Remote);
        if (IsInCluster)
        {
            // Do not wait for the main consensus actor, because the actors of spaces may have started before it. Also report nodes whose
            // handshake names no cluster: such a node may be a founder that does not know yet that the cluster has been formed.
            connections.NotifyConnected(message.Remote);
        }
    }

    private void OnPeerDown(PeerDown message)
    {
        if (!connections.OnDown(Sender, message))
        {
            return;
        }

        bootstrap.OnLost(message.Remote);
        if (IsInCluster)
        {
            ConnectToCluster();
        }
    }

    private void OnConfiguration(ConfigurationInForce message)
    {
        members.OnConfiguration(message);
        claims.OnConfiguration(message.Configuration);
        connections.OnConfiguration(message.Configuration);
        actorCluster.OnConfiguration(message);
        PublishTags();
        ConnectToCluster();
    }

    private void OnRemovalDue()
    {
        members.OnRemovalDue();
        PublishTags();
    }

    private void OnMembershipEnded()
    {
        members.OnMembershipEnded();
        PublishTags();
    }

    private void OnActorCluster(ActorClusterSeen message)
    {
        if (actorCluster.OnSeen(message) && IsInCluster)
        {
            PublishTags();
        }
    }

    private void ConnectToCluster()
    {
        actorCluster.NotifyClustering();
        connections.ConnectToCluster();
    }

    // Until a committed configuration contains this node, the node's gossip tags say that it wants to be a member.
    private void PublishTags() =>
        serf.Tell(new OwnTagsChanged(Cluster, IsJoining: IsInCluster && !members.IsAdmitted) { ActorSeed = actorCluster.Seed });
}
