using System.Collections.Immutable;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Consensus;
using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Node.Membership.Votes;

/// <summary>What a leader knows when it decides who should be a member.</summary>
/// <param name="Configuration">The configuration, committed and not joint.</param>
/// <param name="LastIndex">The last index in the leader's log.</param>
/// <param name="Peers">The nodes of this cluster known through gossip, including this node.</param>
/// <param name="Followers">How far each member has replicated the log.</param>
/// <param name="IsConnected">Whether the node answers.</param>
/// <param name="Now">Monotonic time.</param>
internal sealed record AutopilotState(
    ClusterConfiguration Configuration,
    LogIndex LastIndex,
    IReadOnlyList<GossipPeer> Peers,
    IReadOnlyDictionary<NodeId, FollowerStatus> Followers,
    Func<NodeId, bool> IsConnected,
    MemberFacts Facts,
    TimeSpan Now)
{
    /// <summary>Only group 0 moves votes. In other groups, the table of spaces names the voters.</summary>
    public bool CanMoveVotes { get; init; } = true;

    /// <summary>The zones that gossip has reported, also of members that it has forgotten since.</summary>
    public IReadOnlyDictionary<NodeId, string> Zones { get; init; } = ImmutableDictionary<NodeId, string>.Empty;

    /// <summary>The members in the order in which they first got a vote.</summary>
    public IReadOnlyList<NodeId> VoteOrder { get; init; } = [];

    /// <summary>The position in the <see cref="VoteOrder"/>. A member that has never had a vote comes last.</summary>
    public int RankOf(NodeId member) => VoteOrder.TakeWhile(earlier => earlier != member).Count();

    /// <summary>The zone of a node; empty if the node has none, and null if its zone is not known.</summary>
    public string? FindZone(NodeId node) => Peers.FirstOrDefault(peer => peer.Node == node)?.Zone ?? Zones.GetValueOrDefault(node);

    /// <summary>The zone of a node; empty if the node has none, or if its zone is not known.</summary>
    public string ZoneOf(NodeId node) => FindZone(node) ?? "";

    /// <summary>Whether a follower is connected, and answers the leader.</summary>
    public bool Answers(NodeId follower) => IsConnected(follower) && Followers.GetValueOrDefault(follower) is { IsActive: true };
}

/// <summary>
/// Decides which membership changes a leader makes automatically. A node that wants to join becomes a learner. If a member has a new
/// address, the leader updates the address in the Raft configuration. Votes go to the nodes that run. If the operator has enabled the
/// cleanup of dead members, the leader removes a member that failed long ago.
/// </summary>
internal sealed class MembershipPolicy(MembershipSettings settings, NodeId self)
{
    private readonly SortedDictionary<NodeId, TimeSpan> failedSince = [];
    private readonly LearnerPromotion promotion = new(settings.Voters, settings.LeaderZones);
    private readonly VoteSuccession succession = new(settings, self);

    /// <summary>
    /// This node is no longer the leader. Forgets all observations, because they will be out of date when the node leads again.
    /// </summary>
    public void Reset()
    {
        failedSince.Clear();
        promotion.Reset();
        succession.Reset();
    }

    /// <summary>The next change; null if no change is needed.</summary>
    public ConfigurationChange? Next(AutopilotState state)
    {
        TrackFailures(state);
        promotion.SampleLastIndex(state);
        succession.TrackAbsences(state);
        return Admit(state) ?? UpdateAddresses(state) ?? ChangeVotes(state) ?? RemoveDeadMembers(state);
    }

    /// <summary>
    /// The live nodes that are not members and do not ask to join. These nodes were removed while they were unreachable, and still believe
    /// that they are members.
    /// </summary>
    public static IEnumerable<NodeId> NonMembers(ClusterConfiguration configuration, IReadOnlyList<GossipPeer> peers) =>
        peers
            .Where(peer => peer is { Status: GossipStatus.Alive, IsJoining: false } && configuration.Find(peer.Node) is null)
            .Select(peer => peer.Node);

    private static RaftMember MemberOf(GossipPeer peer) => new(peer.Node, peer.Name, peer.PeerAddress, peer.HttpAddress);

    private ConfigurationChange? Admit(AutopilotState state)
    {
        var put = ImmutableArray.CreateBuilder<RaftMember>();
        var remove = ImmutableArray.CreateBuilder<NodeId>();
        foreach (var peer in state.Peers.Where(peer => peer is { Status: GossipStatus.Alive, IsJoining: true }))
        {
            // Admit only connected nodes. Gossip reports a dead node as alive for a few more seconds. Without this check, a dead node that
            // an operator has just removed could be admitted again.
            if (state.Configuration.Find(peer.Node) is not null || !state.IsConnected(peer.Node))
            {
                continue;
            }

            if (state.Configuration.Members.FirstOrDefault(member => member.Name == peer.Name) is { } namesake)
            {
                // Replace one member at a time: a space may be able to do without either of two members, but not without both.
                if (namesake.Id == self || state.IsConnected(namesake.Id) || state.Facts.IsNeededBySpace(namesake.Id) || remove.Count > 0)
                {
                    continue;
                }

                remove.Add(namesake.Id);
            }

            put.Add(MemberOf(peer));
        }

        return put.Count > 0 ? new ConfigurationChange(put.ToImmutable(), [], remove.ToImmutable()) : null;
    }

    private static ConfigurationChange? UpdateAddresses(AutopilotState state)
    {
        var moved = state.Peers
            .Where(peer =>
                peer.Status == GossipStatus.Alive && state.Configuration.Find(peer.Node) is { } member && member != MemberOf(peer))
            .Select(MemberOf)
            .ToImmutableArray();
        return moved.IsEmpty ? null : new ConfigurationChange(moved, [], []);
    }

    private ConfigurationChange? ChangeVotes(AutopilotState state)
    {
        if (!state.CanMoveVotes)
        {
            return promotion.Next(state);
        }

        // While a voter is away, a learner replaces that voter, and adds no vote. Otherwise each step of a rollout would raise the quorum.
        var ready = promotion.FindReady(state);
        return succession.IsAnyVoterAway(state)
            ? succession.Next(state, ready)
            : promotion.Next(state) ?? succession.GiveBack(state, ready);
    }

    private ConfigurationChange? RemoveDeadMembers(AutopilotState state)
    {
        if (settings.DeadServerCleanup == TimeSpan.Zero)
        {
            return null;
        }

        foreach (var (member, since) in failedSince)
        {
            if (state.Now - since >= settings.DeadServerCleanup && KeepsQuorum(state, member) && !state.Facts.IsNeededBySpace(member))
            {
                return ConfigurationChange.ToRemove(member);
            }
        }

        return null;
    }

    // After a member is removed, the cluster must still be able to survive another failure. So at least three voters must remain, and a
    // majority of them must answer.
    private bool KeepsQuorum(AutopilotState state, NodeId removed)
    {
        if (!state.Configuration.IsVoter(removed))
        {
            return true;
        }

        var rest = state.Configuration.Voters.Where(voter => voter != removed).ToArray();
        return rest.Length >= ClusterHealth.MinVoters && rest.Count(voter => voter == self || state.IsConnected(voter)) > rest.Length / 2;
    }

    private void TrackFailures(AutopilotState state)
    {
        foreach (var back in failedSince.Keys.Where(id => state.IsConnected(id) || state.Configuration.Find(id) is null).ToArray())
        {
            failedSince.Remove(back);
        }

        foreach (var member in state.Configuration.Members)
        {
            if (member.Id != self && !state.IsConnected(member.Id))
            {
                failedSince.TryAdd(member.Id, state.Now);
            }
        }
    }
}
