using Akka.Actor;
using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Connects this node to the nodes that it must reach. While the node belongs to no cluster, these are the other founders. Later, they are
/// all nodes of its cluster (<see cref="PeerDirectory"/>). This class also gives the addresses of these nodes to the gossip actor, and
/// reports to subscribed actors (watchers) which nodes are connected.
/// </summary>
internal sealed class PeerConnections
{
    private readonly MembershipActorSetup setup;
    private readonly IActorContext context;
    private readonly IActorRef serf;
    private readonly PeerActors peers;
    private readonly PeerDirectory directory;

    // The consensus actor of each Raft group on this node, and all other actors that send messages to other nodes.
    private readonly List<IActorRef> watchers = [];
    private IReadOnlyList<string> gossipSeeds = [];

    /// <param name="setup">The settings and dependencies of the membership actor.</param>
    /// <param name="identity">This node's id.</param>
    /// <param name="context">The context of the membership actor, which is the parent of each peer's actor.</param>
    /// <param name="serf">The gossip actor.</param>
    public PeerConnections(MembershipActorSetup setup, NodeId identity, IActorContext context, IActorRef serf)
    {
        var options = setup.Options;
        this.setup = setup;
        this.serf = serf;
        this.context = context;
        peers = new PeerActors(context, setup.Network, options.Transport, setup.Random, setup.Inbound.WhyTooOld);
        directory = new PeerDirectory(identity, options.Identity, ListedAddresses(options), options.Rules.FixedAddresses);
    }

    /// <summary>The nodes to which this node is connected.</summary>
    public IReadOnlyCollection<PeerHello> Connected => peers.Connected;

    /// <summary>All nodes known through gossip, including this node and nodes of other clusters.</summary>
    public IReadOnlyList<GossipPeer> GossipPeers { get; set; } = [];

    /// <summary>The handshake that this node sends on each new connection.</summary>
    public PeerHello Greeting { get; private set; } = null!;

    /// <summary>
    /// Sets the handshake that this node sends on new connections. Nodes that are already connected do not see the new
    /// greeting until <see cref="RepeatGreetings"/> is called.
    /// </summary>
    public void SetGreeting(PeerHello greeting)
    {
        Greeting = greeting;
        setup.Inbound.Open(greeting, context.Self);
    }

    /// <summary>Opens all connections again, so that each node receives this node's greeting and answers with its own.</summary>
    public void RepeatGreetings() => peers.Tell(new GreetingChanged(Greeting));

    /// <summary>Connects only to the given founders: the nodes with which this node is to form a cluster.</summary>
    public void ConnectToFounders(IReadOnlyList<PeerTarget> founders)
    {
        peers.Reconcile(founders, Greeting);
        JoinGossip();
    }

    /// <summary>Connects to all nodes of the cluster, as far as they are known, and to no others.</summary>
    public void ConnectToCluster()
    {
        NotifyInbound();
        var targets = directory.Targets();
        setup.Links.SetMembers([.. targets.Where(target => directory.Configuration.Find(target.Node) is not null)]);
        if (peers.Reconcile(targets, Greeting))
        {
            JoinGossip();
            NotifyWatchers(CurrentPeers());
        }
    }

    /// <summary>
    /// Gives all known node addresses to the gossip actor as seeds. This works because a node uses the same address for Raft's connections
    /// and for gossip.
    /// </summary>
    public void JoinGossip()
    {
        var options = setup.Options;
        var listed = options.InitialMembers.Where(member => member.Name != options.Identity);
        var seeds = options.JoinAddresses.Select(address => address.ToString())
            .Concat(listed.Select(member => member.PeerEndpoint.ToString()))
            .Concat(directory.Targets().Select(target => target.Addresses.PeerAddress))
            .Distinct(StringComparer.Ordinal)
            .ToArray();
        if (!seeds.SequenceEqual(gossipSeeds, StringComparer.Ordinal))
        {
            gossipSeeds = seeds;
            serf.Tell(new JoinGossip(seeds));
        }
    }

    /// <summary>Makes the next <see cref="JoinGossip"/> try all addresses again, because this node now looks for another cluster.</summary>
    public void ResetGossipSeeds() => gossipSeeds = [];

    /// <summary>Called with the nodes of the cluster known through gossip.</summary>
    public void OnGossip(IReadOnlyList<GossipPeer> peersOfCluster) => directory.SetGossip(peersOfCluster);

    /// <summary>Called with the Raft configuration, which lists the members of the cluster.</summary>
    public void OnConfiguration(ClusterConfiguration configuration) => directory.SetConfiguration(configuration);

    /// <summary>A node of the cluster has sent its greeting.</summary>
    public void OnGreeting(PeerHello remote) => directory.OnGreeting(remote);

    /// <summary>A node has opened a connection to this one, so this node can probably reach it.</summary>
    public void OnSeen(PeerHello remote) => peers.Tell(remote.Name, PeerSeen.Instance);

    /// <summary>
    /// Called when the local actor for a peer has connected to that peer. Returns false if that actor was stopped meanwhile.
    /// </summary>
    public bool OnUp(IActorRef peer, PeerUp message)
    {
        if (!peers.OnUp(peer, message.Remote))
        {
            return false;
        }

        NodeLog.PeerUp(setup.Logger, message.Remote.Name, message.Address);
        return true;
    }

    /// <summary>
    /// Called when the local actor for a peer has lost its connection to that peer. Returns false if another actor is connected to the same
    /// peer by now.
    /// </summary>
    public bool OnDown(IActorRef peer, PeerDown message)
    {
        if (!peers.OnDown(peer, message.Remote))
        {
            return false;
        }

        if (!message.Wanted)
        {
            NodeLog.PeerDown(setup.Logger, message.Remote.Name, message.Address, message.Reason);
            serf.Tell(new PeerConnectionLost(message.Remote.Name));
            directory.OnLost(message.Remote.Node);
        }

        NotifyWatchers(new PeerDisconnected(message.Remote.Node));
        return true;
    }

    /// <summary>From now on, reports to the given actor which nodes exist, and which of them are connected.</summary>
    public void AddWatcher(IActorRef watcher)
    {
        if (!watchers.Contains(watcher))
        {
            watchers.Add(watcher);
            context.Watch(watcher);
        }

        watcher.Tell(CurrentPeers());
        foreach (var remote in peers.Connected)
        {
            watcher.Tell(ConnectedTo(remote));
        }

        NotifyInbound();
    }

    /// <summary>Removes a watcher that has stopped.</summary>
    public void RemoveWatcher(IActorRef watcher)
    {
        watchers.Remove(watcher);
        setup.Inbound.Unregister(watcher);
    }

    /// <summary>
    /// Notifies the watchers that the given peer is connected. The watchers must already know the local actor that sends messages to this
    /// peer.
    /// </summary>
    public void NotifyConnected(PeerHello remote)
    {
        NotifyWatchers(ConnectedTo(remote));
        NotifyInbound();
    }

    private static Dictionary<string, MemberAddresses> ListedAddresses(MembershipOptions options) => options.InitialMembers.ToDictionary(
        member => member.Name,
        member => new MemberAddresses(member.PeerEndpoint.ToString(), member.HttpEndpoint.ToString()),
        StringComparer.Ordinal);

    private static PeerConnected ConnectedTo(PeerHello remote) => new(remote.Node, remote.SoftwareVersion, remote.CommandVersion)
    {
        Tls = remote.Tls,
        Abilities = remote.Abilities,
    };

    private PeersChanged CurrentPeers() => new(
        peers.ByNode,
        directory.Configuration.Members.ToDictionary(member => member.Id, directory.AddressesOf));

    private void NotifyWatchers(object message) => watchers.ForEach(watcher => watcher.Tell(message));

    private void NotifyInbound() => setup.Inbound.Know(directory.Configuration, peers.Connected);
}
