using System.Net;
using Akka.Actor;
using Keva.Journal.Directories;
using Keva.Node.Base.Network;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gossip;
using Keva.Node.Health;
using Keva.Node.Health.Fitness;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using Keva.Tests.Node.Gossip;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Tests.Node.Membership;

/// <summary>How the membership's actor brings together what it hears from connections, gossip and consensus.</summary>
public sealed class MembershipActorTests
{
    private static readonly ClusterId Ours = new(0xc1);
    private static readonly NodeSettings Settings = SettingsLoader.Load(new StartOptions()).Settings!;

    private readonly GossipWorld world = new(seed: 1);
    private readonly ClusterViewHolder views = new(Views.Leaderless with { IsReady = false }, GroupStatusSource.Instance);
    private readonly MemberOfACluster identities = new();
    private readonly FoundingStatus founding = new();
    private readonly MemoryGossipNetwork gossip;
    private IActorRef membership = ActorRefs.Nobody;
    private Exception? failure;

    public MembershipActorTests() => gossip = new MemoryGossipNetwork(world, new IPEndPoint(IPAddress.Parse("10.0.0.1"), 3700));

    // If two nodes have both moved, each knows only the other's old address. When they connect, gossip must learn the new address.
    [Fact]
    public void Gossip_contacts_the_address_from_the_handshake_of_a_peer()
    {
        Start();
        Assert.DoesNotContain(gossip.LookUps, lookUp => lookUp.Address == "elsewhere:3700");

        Tell(new GreetingReceived(
            new PeerHello("keva", Ours, new NodeId(2), "n2", "elsewhere:3700", "elsewhere:3800", "1.0", FirstConfiguration: null)));

        Assert.Contains(gossip.LookUps, lookUp => lookUp.Address == "elsewhere:3700");
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(true, null)]
    [InlineData(false, 0)]
    [InlineData(false, 1)]
    [InlineData(false, 2)]
    [InlineData(false, null)]
    public void A_removed_node_reports_its_prior_readiness_regardless_of_message_order(bool wasReady, int? before)
    {
        Start();

        Remove(wasReady, before);

        Assert.Equal(wasReady, RunUntilRemoved().WasReady);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(null)]
    public void The_join_option_lets_a_node_rejoin_after_being_removed_while_down(int? before)
    {
        Start(isToldToJoin: true);

        Remove(wasReady: false, before);
        world.Time.AdvanceBy(TimeSpan.FromSeconds(10));
        Assert.Null(failure);
        Assert.False(identities.Current.IsAdmitted);

        Tell(new ConfigurationInForce(Voters(1, 2, 3), IsCommitted: true));
        Assert.True(identities.Current.IsAdmitted);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(null)]
    public void A_node_removed_while_serving_stops_despite_the_join_option(int? before)
    {
        Start(isToldToJoin: true);

        Remove(wasReady: true, before);

        Assert.True(RunUntilRemoved().WasReady);
    }

    [Fact]
    public void An_admitted_claim_stops_an_implicit_founder_that_is_still_the_only_member()
    {
        StartAsFounder(isImplicit: true, members: [1]);

        Tell(ClaimOf(new ClusterId(0xc2), isAdmitted: true));

        Assert.IsType<NodeClaimedException>(failure);
        Assert.Equal(new ImplicitFounding("n9:3700"), identities.Current.ImplicitFounding);
    }

    [Theory]
    [InlineData(false, true, new ulong[] { 1 })]
    [InlineData(true, false, new ulong[] { 1 })]
    [InlineData(true, true, new ulong[] { 1, 2 })]
    public void Any_other_claim_only_causes_a_warning(bool isAdmitted, bool isImplicit, ulong[] members)
    {
        StartAsFounder(isImplicit, members);

        Tell(ClaimOf(new ClusterId(0xc2), isAdmitted));

        Assert.Null(failure);
        Assert.Contains("10.0.0.9", founding.ClaimantAt(TimeSpan.Zero), StringComparison.Ordinal);
    }

    // The peer may have greeted this node just before the node entered the peer's cluster.
    [Fact]
    public void A_member_of_the_own_cluster_makes_no_claim()
    {
        StartAsFounder(isImplicit: true, members: [1]);

        Tell(ClaimOf(Ours, isAdmitted: true));

        Assert.Null(failure);
        Assert.Null(founding.ClaimantAt(TimeSpan.Zero));
    }

    // An embedded call has no deadline for as long as its node listens.
    [Fact]
    public void A_node_that_has_stopped_no_longer_listens_for_a_former_cluster()
    {
        Start();
        founding.IsListening = true;

        Tell(PoisonPill.Instance);

        Assert.False(founding.IsListening);
    }

    private static ClaimReceived ClaimOf(ClusterId cluster, bool isAdmitted) =>
        new(new PeerHello("keva", cluster, new NodeId(9), "n9", "n9:3700", "n9:3800", "1.0", null), "10.0.0.9", isAdmitted);

    private static ClusterConfiguration Voters(params ulong[] ids) => ClusterConfiguration.OfVoters(
        ids.Select(id => new RaftMember(new NodeId(id), id == 1 ? Settings.Identity : $"n{id}", $"n{id}:3700", $"n{id}:3800")));

    private void StartAsFounder(bool isImplicit, ulong[] members)
    {
        identities.Current = identities.Current with { ImplicitFounding = isImplicit ? new ImplicitFounding() : null };
        Start();
        Tell(new ConfigurationInForce(Voters(members), IsCommitted: true));
    }

    private void Start(bool isToldToJoin = false)
    {
        var host = world.Time.AddHost("n1");
        var fitness = new NodeFitness(identities.Current.Node, () => host.TimeProvider.GetElapsedTime(0))
        {
            Journal = () => default,
        };
        var inbound = new InboundPeers(NullLogger.Instance, host.TimeProvider, new(host.TimeProvider), fitness, admission: null);
        var gossipSetup = GossipWorld.SetupFor(Settings.Identity, Settings.ClusterName, Ours) with
        {
            Network = gossip,
            Clock = host.TimeProvider,
            Keys = new NoKeys(),
        };
        var setup = new MembershipActorSetup(
            MembershipOptionsFactory.Create(Settings with { JoinAddresses = isToldToJoin ? [new HostAndPort("n2", 3700)] : [] }),
            identities,
            new SilentPeers(),
            new SilentPeers(),
            NullLogger.Instance,
            new Random(1),
            inbound,
            ActorRefs.Nobody,
            views,
            (_, self) => ActorProps.Create(() => new SerfActor(gossipSetup, self)))
        {
            Clustering = null,
            FindBackups = completed => completed(null),
            Founding = founding,
            Clock = host.TimeProvider,
        };
        var system = host.StartSystem("keva");
        var props = ActorProps.Create(() => new MembershipActor(setup));
        system.ActorOf(ActorProps.Create(() => new Parent(props, child => membership = child, cause => failure = cause)), "node");
        world.Time.RunUntilIdle();
        Tell(new ConsensusStarted(GroupId.Zero));
    }

    /// <param name="wasReady">Whether the node served before its removal.</param>
    /// <param name="before">How many entries arrive before the leader says that the node is no member; null if it never does.</param>
    private void Remove(bool wasReady, int? before)
    {
        Tell(new ConfigurationInForce(Voters(1, 2, 3), IsCommitted: true));
        views.Publish(new ViewPublished(views.Current with { IsReady = wasReady }, null));
        views.Publish(new ViewPublished(views.Current with { IsReady = false }, null));
        List<object> messages =
            [new ConfigurationInForce(Voters(2, 3), IsCommitted: false), new ConfigurationInForce(Voters(2, 3), IsCommitted: true)];
        if (before is { } position)
        {
            messages.Insert(position, MembershipHasEnded.Instance);
        }

        foreach (var message in messages.TakeWhile(_ => failure is null))
        {
            Tell(message, TimeSpan.FromMilliseconds(100));
        }
    }

    private NodeRemovedException RunUntilRemoved()
    {
        world.Time.RunUntil(() => failure is not null, TimeSpan.FromSeconds(10));
        return Assert.IsType<NodeRemovedException>(failure);
    }

    private void Tell(object message, TimeSpan? thenWait = null)
    {
        world.Time.Execute(() => membership.Tell(message, ActorRefs.Nobody));
        world.Time.AdvanceBy(thenWait ?? TimeSpan.FromSeconds(1));
    }

    /// <summary>Starts an actor, and reports its failure.</summary>
    private sealed class Parent(Props child, Action<IActorRef> started, Action<Exception> failed) : UntypedActor
    {
        protected override void PreStart() => started(Context.ActorOf(child, "membership"));

        protected override void OnReceive(object message)
        {
            // No test depends on what the child tells its parent.
        }

        protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(cause =>
        {
            failed(cause);
            return Directive.Stop;
        });
    }

    private sealed class MemberOfACluster : IIdentityStore
    {
        public NodeIdentity Current { get; set; } =
            new(new NodeId(1), Settings.Identity, Ours.Value, ReadOnlyMemory<byte>.Empty, IsAdmitted: true)
            {
                ElectionTimeout = Settings.Raft.ElectionTimeout,
            };

        public void Form(ulong cluster, string clusterName, ReadOnlyMemory<byte> firstConfiguration, Action<string?> completed) =>
            throw new NotSupportedException();

        public void SetAdmitted(bool isAdmitted, Action<string?> completed)
        {
            Current = Current with { IsAdmitted = isAdmitted };
            completed(null);
        }

        public void SetImplicitFounding(ImplicitFounding? founding, Action<string?> completed)
        {
            Current = Current with { ImplicitFounding = founding };
            completed(null);
        }

        public void SetElectionTimeout(TimeSpan timeout, Action<string?> completed) => throw new NotSupportedException();
    }

    private sealed class NoKeys : IGossipKeys
    {
        public Keyring Initial => Keyring.Empty;

        public NonceSource Nonces => _ => throw new NotSupportedException();

        public void Save(Keyring keyring, Action<string?> saved) => throw new NotSupportedException();
    }

    /// <summary>Peers that neither answer nor refuse.</summary>
    private sealed class SilentPeers : IPeerNetwork, IPeerLinks, IPeerConnection
    {
        public IReadOnlyList<Detour> Detours => [];

        public bool HasUnusableCertificate => false;

        public void SetMembers(IReadOnlyList<PeerTarget> members)
        {
        }

        public void Listen(string host, int port, IInboundPeers inbound) => throw new NotSupportedException();

        public IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events) => this;

        public bool TrySend(GroupId group, Keva.Raft.Messages.RaftMessage message) => false;

        public void Close()
        {
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
