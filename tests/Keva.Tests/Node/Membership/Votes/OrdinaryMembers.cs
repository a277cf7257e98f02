using Keva.Node.Group.Consensus;

namespace Keva.Tests.Node.Membership.Votes;

internal static class OrdinaryMembers
{
    /// <summary>No space needs a member, all members have capacity, and no member stops.</summary>
    public static readonly MemberFacts Facts = new(IsNeededBySpace: _ => false, HasCapacity: _ => true, IsStopping: _ => false);
}
