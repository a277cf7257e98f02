using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Joining;

/// <summary>
/// Passes information between the actor that manages Akka.Cluster and the rest of the node. That actor needs the state of the log, the
/// gossip and the connections. In turn, the consensus actor needs that actor's view of the Akka cluster.
/// </summary>
/// <param name="node">This node's id.</param>
/// <param name="clustering">The actor for Akka.Cluster; <see cref="ActorRefs.Nobody"/> if the node takes no part in it.</param>
/// <param name="connections">The connections to other nodes.</param>
internal sealed class ActorClusterLink(NodeId node, IActorRef clustering, PeerConnections connections)
{
    private ActorCluster decided = ActorCluster.None;
    private NodeId leader;
    private ActorClusterSeen? seen;
    private IActorRef? consensus;

    /// <summary>
    /// The process that founded this node's Akka cluster. It serves as the id of that Akka cluster. None if this node is in no Akka
    /// cluster. A node that is about to found one names its own process.
    /// </summary>
    public NodeRun Seed => seen?.View.Seed ?? NodeRun.None;

    private bool HasLeader => !leader.IsNone && (leader == node || connections.Connected.Any(peer => peer.Node == leader));

    /// <summary>Stores the latest view of the Akka cluster. Returns true if <see cref="Seed"/> has changed.</summary>
    public bool OnSeen(ActorClusterSeen message)
    {
        var hasNewSeed = message.View.Seed != seen?.View.Seed;
        seen = message;
        consensus?.Tell(message);
        return hasNewSeed;
    }

    public void OnConsensusStarted(IActorRef started)
    {
        consensus = started;
        if (seen is not null)
        {
            started.Tell(seen);
        }
    }

    /// <summary>Remembers the log's decisions about the Akka cluster, for the next <see cref="NotifyClustering"/>.</summary>
    public void OnConfiguration(ConfigurationInForce message) => decided = message.IsCommitted ? message.Configuration.Actors : decided;

    public void OnLeadership(LeadershipChanged message)
    {
        leader = message.Leadership.Leader;
        NotifyClustering();
    }

    /// <summary>
    /// Reports to the actor that manages Akka.Cluster what the log has decided, which peers are known, and whether there is a leader.
    /// </summary>
    public void NotifyClustering() => clustering.Tell(new SurroundingsChanged(decided, connections.GossipPeers, HasLeader));
}
