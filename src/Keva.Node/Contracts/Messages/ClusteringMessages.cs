using Keva.Raft.Membership;

namespace Keva.Node.Contracts.Messages;

/// <summary>What a node knows about the cluster from sources other than Akka.Cluster.</summary>
/// <param name="Decided">The decisions in Raft's log about the Akka cluster.</param>
/// <param name="Peers">The nodes of this cluster known through gossip.</param>
/// <param name="HasLeader">
/// Whether this node is connected to a leader. If so, a majority of the voters is on this node's side of any network partition.
/// </param>
internal sealed record SurroundingsChanged(ActorCluster Decided, IReadOnlyList<GossipPeer> Peers, bool HasLeader);

/// <summary>Sent to the membership actor, which passes it on to the consensus actor.</summary>
internal sealed record ActorClusterSeen(ActorClusterView View);

/// <summary>
/// The other nodes have declared this node's actors dead, or will do so soon. They then take over the application's singletons and shards
/// that ran on this node. An actor system cannot join its cluster a second time, so the process must be restarted.
/// </summary>
internal sealed class ActorsGivenUpException(string reason)
    : NodeEndException($"{reason}; restart this process, and its actors join again");
