using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Transport;

/// <summary>A node to which this node connects.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Node">The id of the node that must answer; none while the id is not known.</param>
/// <param name="Addresses">The node's addresses.</param>
internal sealed record PeerTarget(string Name, NodeId Node, MemberAddresses Addresses);

/// <summary>
/// Decides to which nodes this node connects, and at which addresses. This node connects to all members in the Raft configuration. It also
/// connects to other nodes of this cluster that take part in gossip or have connected to this node, because those nodes may be about to
/// become members. The address that a peer announces by gossip or in its greeting is the first choice. Next comes the address in this
/// node's settings, and last the one in the Raft configuration, which may be out of date. A node's identity is its id, not its address.
/// </summary>
/// <param name="self">This node's id.</param>
/// <param name="selfName">This node's name.</param>
/// <param name="listed">The addresses in this node's settings, by name.</param>
/// <param name="areListedFixed">
/// Whether the addresses in the settings take precedence over those that the nodes announce. This is for nodes behind proxies or address
/// translation.
/// </param>
internal sealed class PeerDirectory(
    NodeId self, string selfName, IReadOnlyDictionary<string, MemberAddresses> listed, bool areListedFixed = false)
{
    // The maximum number of non-members to which this node connects. A limit is needed because this node connects to each non-member for as
    // long as that node seems to exist. No cluster has this many nodes that are about to join.
    private const int MaxOthers = 100;

    private readonly SortedDictionary<NodeId, MemberAddresses> advertised = [];
    private readonly SortedDictionary<NodeId, MemberAddresses> gossiped = [];
    private readonly SortedDictionary<NodeId, string> callers = [];
    private IReadOnlyList<GossipPeer> alive = [];
    private ClusterConfiguration configuration = ClusterConfiguration.Empty;

    public ClusterConfiguration Configuration => configuration;

    public void SetConfiguration(ClusterConfiguration latest) => configuration = latest;

    /// <summary>Takes the nodes of this cluster known through gossip. Nodes that gossip does not report as alive are ignored.</summary>
    public void SetGossip(IEnumerable<GossipPeer> peers)
    {
        alive = [.. peers.Where(peer => peer.Status == GossipStatus.Alive && peer.Node != self && NodeName.Validate(peer.Name) is null)];
        foreach (var peer in alive)
        {
            var addresses = new MemberAddresses(peer.PeerAddress, peer.HttpAddress);
            if (!addresses.Equals(gossiped.GetValueOrDefault(peer.Node)))
            {
                gossiped[peer.Node] = addresses;
                advertised[peer.Node] = addresses;
            }
        }
    }

    /// <summary>A node of this cluster has connected to this node, or has answered this node's greeting.</summary>
    public void OnGreeting(PeerHello remote)
    {
        advertised[remote.Node] = new MemberAddresses(remote.PeerAddress, remote.HttpAddress);

        // If a node has lost its data, it now has a new id. Forget the old id here, because nobody else reports that it is gone.
        foreach (var former in callers
            .Where(caller => caller.Value == remote.Name && caller.Key != remote.Node)
            .Select(caller => caller.Key)
            .ToArray())
        {
            callers.Remove(former);
        }

        callers[remote.Node] = remote.Name;
    }

    /// <summary>Called when a node becomes unreachable. The directory forgets the node, unless it is a member or gossip knows it.</summary>
    public void OnLost(NodeId node) => callers.Remove(node);

    public MemberAddresses AddressesOf(RaftMember member) =>
        FixedAddresses(member.Name)
        ?? advertised.GetValueOrDefault(member.Id)
        ?? listed.GetValueOrDefault(member.Name)
        ?? new MemberAddresses(member.PeerAddress, member.HttpAddress);

    /// <summary>
    /// Returns one target for each name, ordered by name. If two ids have the same name, this method chooses the id that takes part in
    /// gossip or has connected. The other id belongs to a node that has lost its data, or is about to be replaced.
    /// </summary>
    public IReadOnlyList<PeerTarget> Targets()
    {
        var targets = new SortedDictionary<string, PeerTarget>(StringComparer.Ordinal);
        var names = new Dictionary<NodeId, string>();
        foreach (var member in configuration.Members)
        {
            targets[member.Name] = new PeerTarget(member.Name, member.Id, AddressesOf(member));
            names[member.Id] = member.Name;
        }

        foreach (var (node, name) in callers.Concat(alive.Select(peer => KeyValuePair.Create(peer.Node, peer.Name))))
        {
            // A node with a given id never changes its name. If a node claims a different name for a known id, ignore that node.
            var isKnown = targets.ContainsKey(name);
            if ((isKnown || targets.Count < configuration.Members.Length + MaxOthers) && (names.TryAdd(node, name) || names[node] == name))
            {
                targets[name] = new PeerTarget(name, node, FixedAddresses(name) ?? advertised[node]);
            }
        }

        targets.Remove(selfName);
        return [.. targets.Values];
    }

    private MemberAddresses? FixedAddresses(string name) => areListedFixed ? listed.GetValueOrDefault(name) : null;
}
