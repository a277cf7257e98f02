using Keva.Raft;

namespace Keva.Node.Contracts.Messages;

/// <summary>
/// Sent to the node's top-level actor: the node is part of a cluster from now on. The node's stored identity says which cluster.
/// </summary>
/// <param name="StandsFirst">Whether the node has just founded the cluster, and should become a candidate without waiting.</param>
/// <param name="ClusterName">The name of the cluster, which the node may just have learned.</param>
/// <param name="FormerElectionTimeout">
/// The election timeout before the node's restart. A leader's lease may still rely on this node not voting for another candidate for that
/// long.
/// </param>
internal sealed record ClusterEntered(bool StandsFirst, string ClusterName, TimeSpan FormerElectionTimeout);

/// <summary>
/// From now on, the sender of this message receives what other nodes send to the Raft group. The group's consensus actor sends this before
/// any other message. On a node that has no replica of the group, the sender is the actor that forwards requests to the group's members.
/// </summary>
internal sealed record ConsensusStarted(GroupId Group);

/// <summary>Another node has opened a connection to this node and sent its handshake.</summary>
internal sealed record GreetingReceived(PeerHello Remote);

/// <summary>
/// Remove this node from the Raft configuration, and then leave the gossip pool. The answer is <see cref="LeaveEnded"/>. Once the node has
/// left, the program that hosts the node stops it.
/// </summary>
internal sealed record LeaveCluster
{
    public static readonly LeaveCluster Instance = new();

    /// <summary>The leader refuses if the node votes, and fewer voters than this would remain.</summary>
    internal int MinVoters { get; init; }
}

/// <param name="Problem">Why the node is still a member; null if it has left.</param>
internal sealed record LeaveEnded(ConfigurationChangeEnded? Problem);

/// <summary>The node is no longer a member of its cluster.</summary>
/// <param name="wasReady">
/// Whether the node was ready to serve at some time since it started. A node that was removed before it started never becomes ready.
/// </param>
internal sealed class NodeRemovedException(bool wasReady) : NodeEndException(
    (wasReady
        ? "this node was removed from its cluster"
        : "this node is no longer a member of its cluster: it left, it was removed, or another node took its place")
    + "; to have it join again, start it with --join. Keep its directory until 'keva cluster status' shows that all spaces are healthy")
{
    public NodeRemovedException()
        : this(wasReady: true)
    {
    }

    public bool WasReady => wasReady;
}

/// <summary>Why this node must form no new cluster; null if it may. The node can still join a cluster.</summary>
internal sealed record HoldFormation(string? Reason);
