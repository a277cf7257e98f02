using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Upgrades;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Node.Group.Consensus;

/// <summary>Creates the classes that decide about the members of a Raft group. They run inside the group's consensus actor.</summary>
internal interface IMembershipRules
{
    /// <param name="floor">Raises the command version of old data, before any other change.</param>
    IAutopilot CreateAutopilot(RaftDriver driver, VersionFloor floor, NodeId self, MemberFacts facts);

    /// <param name="connected">The nodes that answer.</param>
    IOrderlyStop CreateStop(RaftDriver driver, RaftOptions options, IReadOnlyDictionary<NodeId, PeerConnected> connected);
}

/// <summary>Makes the leader's automatic changes to the Raft configuration.</summary>
internal interface IAutopilot
{
    /// <summary>If this node leads, begins the next change. Returns that change if operators should hear of it.</summary>
    /// <param name="connected">The nodes that answer.</param>
    /// <param name="candidates">The nodes of this cluster known through gossip.</param>
    /// <param name="actorCluster">The Akka cluster; null if nothing is known about it yet.</param>
    /// <param name="wantedCommands">The version of log commands that the cluster should move to.</param>
    /// <param name="now">Monotonic time.</param>
    ConfigurationChange? Decide(
        IReadOnlyDictionary<NodeId, PeerConnected> connected,
        IReadOnlyList<GossipPeer> candidates,
        ActorClusterView? actorCluster,
        int wantedCommands,
        TimeSpan now);
}

/// <summary>Hands over a replica's vote and its leadership before the node stops.</summary>
internal interface IOrderlyStop
{
    /// <summary>Whether the leader of group 0 should know that this node stops.</summary>
    bool IsAnnounced(TimeSpan now);

    void Announce(TimeSpan now);

    void Cancel();

    /// <param name="peers">The nodes of this cluster known through gossip.</param>
    /// <param name="timeLimit">How long the node has for its whole stop. Half of that time is kept for the leadership.</param>
    void Begin(IReadOnlyList<GossipPeer> peers, TimeSpan timeLimit, TimeSpan now);

    /// <summary>Call this for each tick after <see cref="Begin"/>. Returns whether the node may end.</summary>
    bool Tick(IReadOnlyList<GossipPeer> peers, TimeSpan now);
}

/// <summary>What the consensus actor knows about each member.</summary>
/// <param name="IsNeededBySpace">Whether a space cannot do without the member.</param>
/// <param name="HasCapacity">Whether the member has enough memory to become a voter.</param>
/// <param name="IsStopping">Whether the member has announced its stop.</param>
internal sealed record MemberFacts(Func<NodeId, bool> IsNeededBySpace, Func<NodeId, bool> HasCapacity, Func<NodeId, bool> IsStopping);
