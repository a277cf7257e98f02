using Keva.Node.Membership.Votes;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;

namespace Keva.Node.Group.Consensus;

/// <summary>
/// What the leader of group 0 checks when it appends a removal, a new space or a new part. So its log orders these entries against each
/// other, whatever the nodes that asked for them knew. All calls come from the consensus actor.
/// </summary>
internal interface IPlacementGuard
{
    /// <inheritdoc cref="MemberFacts.IsNeededBySpace"/>
    bool IsNeeded(RaftDriver leader, NodeId member);

    /// <summary>Why the leader must not begin the change that an operator has asked for; null if it may.</summary>
    ChangeVeto? CheckChange(RaftDriver leader, ConfigurationChange change);

    /// <summary>False if the command founds a Raft group on a node that is leaving, or that is no member.</summary>
    bool Admits(RaftDriver leader, ReadOnlyMemory<byte> command);
}
