using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Store.Spaces;

namespace Keva.Node.Membership.Removals;

/// <summary>
/// The rule for a space whose <see cref="PossibleVoters"/> are not recorded, as after a recovery. It guesses the voters from the
/// replicas' reports, which may be seconds old. So a space that does not report blocks the removal of any running member.
/// </summary>
internal static class UnrecordedVoters
{
    /// <summary>Whether a space that does not seem to need the member may need it after all.</summary>
    public static bool MayNeed(SpaceHealth health, SpaceTable table, MemberView member)
    {
        // A replica reports new voters as soon as they are in its log. Until the table confirms them, a crash may bring the old ones back.
        var known = table.All.FirstOrDefault(space => space.Group == health.Group && SpaceMembers.Known(space).IsVoter(member.Id));
        var mayReturn = known is not null && !health.IsRestoring
            && (health.IsOutdated || (!known.IsSettled && (health.Planned is null || !health.IsOn(member.Id))));

        // A leader may still follow a target that the table has undone. So only a current report shows that a running node gets no vote.
        var mayGetVote = health.IsOutdated || health.HasMajority is null
            || (health.HasMajority == true && health.Replicas.Members.Any(one => one.Id == member.Id && !one.IsVoter));
        return health.HasUnknownVoters || mayReturn || (mayGetVote && member.Status != MemberStatus.Failed);
    }
}
