using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;

namespace Keva.Node.Contracts.Messages;

/// <summary>
/// Sets the seeds, as <c>host:port</c>. The gossip actor contacts the seeds at once to join their cluster. As long as this node knows no
/// other live node, the actor retries with increasing delays.
/// </summary>
internal sealed record JoinGossip(IReadOnlyList<string> Addresses);

/// <summary>
/// Tells the gossip actor which cluster this node belongs to, if any, and whether the node is still joining that cluster. The actor
/// publishes both in the node's tags.
/// </summary>
internal sealed record OwnTagsChanged(ClusterId Cluster, bool IsJoining)
{
    /// <summary>See <see cref="GossipPeer.ActorSeed"/>.</summary>
    public NodeRun ActorSeed { get; init; }
}

/// <summary>
/// The connection to the named node was lost. The node may have failed, so the gossip actor probes it at once instead of waiting for its
/// turn in the regular probes.
/// </summary>
internal sealed record PeerConnectionLost(string Name);

/// <summary>
/// Leave the gossip pool gracefully, so that other nodes mark this node as left instead of failed. The answer is <see cref="GossipLeft"/>.
/// </summary>
internal sealed record LeaveGossip
{
    public static readonly LeaveGossip Instance = new();
}

/// <summary>The node has left the gossip pool, and sends no more messages.</summary>
internal sealed record GossipLeft
{
    public static readonly GossipLeft Instance = new();
}

/// <summary>
/// Sent to the membership actor whenever the list of Keva nodes known through gossip changes. The list includes this node and nodes of any
/// status, and is sorted by name with ordinal comparison.
/// </summary>
internal sealed record GossipPeersChanged(IReadOnlyList<GossipPeer> Peers)
{
    /// <summary>
    /// The names of the clusters to which this node's seeds belong. The list omits the cluster that this node wants to join. Meaningful
    /// only while this node is in no cluster.
    /// </summary>
    public IReadOnlyList<string> OtherClusters { get; init; } = [];

    /// <summary>Why a seed has refused this node; null if no seed has refused the last attempt.</summary>
    internal string? Refusal { get; init; }
}

/// <summary>Sent to the gossip actor while this node is in no cluster: from now on, look for a cluster with this name.</summary>
internal sealed record ClusterNameAdopted(string Name);

/// <summary>A Keva node as gossip knows it.</summary>
/// <param name="Node">The node's id.</param>
/// <param name="Name">The node's name.</param>
/// <param name="ClusterName">The name of the cluster to which the node belongs or wants to belong.</param>
/// <param name="Cluster">The id of that cluster; none while the node is not part of it.</param>
/// <param name="PeerAddress">The address at which other nodes reach the node.</param>
/// <param name="HttpAddress">The address at which users reach the node.</param>
/// <param name="Version">The version of the node's software.</param>
/// <param name="IsJoining">Whether the node says that it is not a full member yet.</param>
/// <param name="Status">Whether the node is alive, has left or has failed.</param>
internal sealed record GossipPeer(
    NodeId Node,
    string Name,
    string ClusterName,
    ClusterId Cluster,
    string PeerAddress,
    string HttpAddress,
    string Version,
    bool IsJoining,
    MemberStatus Status)
{
    /// <summary>
    /// The process that founded the node's Akka cluster. It serves as the id of that Akka cluster. None if the node is in no Akka cluster.
    /// A node that is about to found one names its own process.
    /// </summary>
    public NodeRun ActorSeed { get; init; }

    /// <summary>The node's zone; empty for none.</summary>
    internal string Zone { get; init; } = "";

    /// <summary>The URL at which the node serves etcd's protocol; empty if it does not.</summary>
    internal string EtcdUrl { get; init; } = "";
}

/// <summary>
/// Sent to the membership actor: another node owns this node's name, so this node must stop. The reason is for people to read.
/// </summary>
internal sealed record OwnNameLost(string Reason);
