using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Upgrades;
using Keva.Node.Membership.Votes;
using Keva.Raft;
using Keva.Raft.Driver;

namespace Keva.Node.Membership;

/// <param name="settings">The rules by which the leader adds and removes members.</param>
/// <param name="downAfter">How long a node may be without contact before its application's actors are considered dead.</param>
internal sealed class MembershipRules(MembershipSettings settings, VoteOrder votes, TimeSpan downAfter) : IMembershipRules
{
    /// <summary>The rules of a space or a part. The table of spaces decides about its members, and it has no Akka cluster.</summary>
    public static MembershipRules OfSpaces(MembershipSettings settings) =>
        new(settings with { Voters = 0, DeadServerCleanup = TimeSpan.Zero }, new VoteOrder(), downAfter: TimeSpan.Zero);

    public IAutopilot CreateAutopilot(RaftDriver driver, VersionFloor floor, NodeId self, MemberFacts facts) =>
        new Autopilot(driver, floor, settings, self, facts, votes, downAfter);

    public IOrderlyStop CreateStop(RaftDriver driver, RaftOptions options, IReadOnlyDictionary<NodeId, PeerConnected> connected) =>
        new OrderlyStop(driver, options, settings, connected);
}
