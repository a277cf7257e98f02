using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Upgrades;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Node.Membership.Votes;

/// <summary>
/// Makes the leader's automatic changes to the Raft configuration, one change at a time. Membership changes come first, then the version of
/// log commands, then the state of the Akka cluster. This class runs inside the consensus actor, so no decision is based on an outdated
/// configuration. In the Raft group of a space (a key prefix with a group of its own), this class gets no input from gossip or
/// Akka.Cluster. So in such a group, this class decides only the version of log commands.
/// </summary>
/// <param name="driver">Runs Raft on this node.</param>
/// <param name="floor">Raises the command version of old data, before any other change.</param>
/// <param name="settings">The rules by which the leader adds and removes members.</param>
/// <param name="self">This node.</param>
/// <param name="downAfter">How long a node may be without contact before its application's actors are considered dead.</param>
internal sealed class Autopilot(
    RaftDriver driver, VersionFloor floor, MembershipSettings settings, NodeId self, MemberFacts facts, VoteOrder votes, TimeSpan downAfter)
    : IAutopilot
{
    private readonly MembershipPolicy members = new(settings, self);
    private readonly ActorClusterPolicy actorSystems = new(downAfter);
    private readonly CommandVersionPolicy upgrade = new(self);
    private readonly Dictionary<NodeId, string> zones = [];
    private IReadOnlyList<GossipPeer>? knownCandidates;

    public ConfigurationChange? Decide(
        IReadOnlyDictionary<NodeId, PeerConnected> connected,
        IReadOnlyList<GossipPeer> candidates,
        ActorClusterView? actorCluster,
        int wantedCommands,
        TimeSpan now)
    {
        var core = driver.Core;
        RememberZones(candidates);
        if (!driver.IsLeader)
        {
            members.Reset();
            actorSystems.Reset();
            return null;
        }

        if (floor.FindOlderSuccessor() is { } older)
        {
            core.TransferLeadership(older);
            return null;
        }

        if (core.Configuration.IsJoint || !core.IsConfigurationCommitted)
        {
            return null;
        }

        if (floor.NeedsRaise)
        {
            var raise = floor.Raise(self, now);
            return raise is not null && driver.ChangeConfiguration(raise, out _) == ConfigurationRefusal.None ? raise : null;
        }

        if (!core.IsConfigurationInLog && candidates.Any(peer => peer.IsJoining && core.Configuration.Find(peer.Node) is not null))
        {
            // One of the cluster's founders does not know that it is a member, and is still trying to join. The cluster's first
            // configuration, which lists the founders, is normally not in the log. Write it to the log, so that this founder learns that it
            // is a member.
            driver.ChangeConfiguration(ConfigurationChange.ToWriteDown, out _);
            return null;
        }

        foreach (var outsider in MembershipPolicy.NonMembers(core.Configuration, candidates))
        {
            driver.TellMembershipEnded(outsider);
        }

        var followers = core.Followers.ToDictionary(follower => follower.Id);
        var state = new AutopilotState(core.Configuration, core.Log.LastIndex, candidates, followers, connected.ContainsKey, facts, now)
        {
            Zones = zones,
            VoteOrder = votes.Members,
            CanMoveVotes = core.DemotesVoters,
        };
        if (members.Next(state) is { } change && driver.ChangeConfiguration(change, out _) == ConfigurationRefusal.None)
        {
            return change;
        }

        if (upgrade.Next(core.Configuration, connected, wantedCommands) is { } version)
        {
            driver.ChangeConfiguration(ConfigurationChange.ToHaveCommands(version), out _);
        }
        else if (actorCluster is { } seen && actorSystems.Next(state, seen) is { } decided)
        {
            driver.ChangeConfiguration(ConfigurationChange.ToHaveActors(decided), out _);
        }

        return null;
    }

    // Gossip may forget a stopped voter before this node becomes the leader that gives its vote away.
    private void RememberZones(IReadOnlyList<GossipPeer> candidates)
    {
        if (ReferenceEquals(candidates, knownCandidates))
        {
            return;
        }

        knownCandidates = candidates;
        foreach (var removed in zones.Keys.Where(node => driver.Core.Configuration.Find(node) is null).ToArray())
        {
            zones.Remove(removed);
        }

        foreach (var peer in candidates)
        {
            zones[peer.Node] = peer.Zone;
        }
    }
}
