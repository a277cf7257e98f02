using Keva.Node.Membership.Joining;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Tests.Node.Membership.Joining;

public sealed class LocalMembershipTests
{
    private static readonly NodeId Self = new(3);
    private static readonly ClusterConfiguration Without = Of(1, 2);
    private static readonly ClusterConfiguration With = Of(1, 2, 3);

    [Fact]
    public void Only_a_committed_configuration_admits_a_node_and_a_rollback_is_not_a_removal()
    {
        var admission = Begun(isAdmitted: false);
        admission.OnConfiguration(With, committed: false);
        Assert.Equal((false, true, false), (admission.IsAdmitted, admission.IsInConfiguration, admission.HasEnded));

        admission.OnConfiguration(Without, committed: true);
        Assert.Equal((false, false, false), (admission.IsAdmitted, admission.IsInConfiguration, admission.HasEnded));

        admission.OnConfiguration(With, committed: true);
        Assert.True(admission.IsAdmitted);
    }

    [Fact]
    public void A_restarted_member_stays_admitted_before_its_configuration_is_committed()
    {
        var admission = Begun(isAdmitted: true);
        admission.OnConfiguration(With, committed: false);
        Assert.True(admission.IsAdmitted);
    }

    [Fact]
    public void A_removal_ends_a_membership_once_it_is_committed()
    {
        var admission = Begun(isAdmitted: true);
        admission.OnConfiguration(With, committed: true);
        admission.OnConfiguration(Without, committed: false);
        Assert.False(admission.HasEnded);

        admission.OnConfiguration(Without, committed: true);
        Assert.True(admission.HasEnded);
    }

    [Fact]
    public void A_node_that_left_seeks_admission_again_only_with_the_join_option()
    {
        var left = Begun(isAdmitted: true);
        left.OnConfiguration(Without, committed: true);
        Assert.Equal((true, false), (left.IsAdmitted, left.HasEnded));

        var again = Begun(isAdmitted: true, isToldToJoin: true);
        again.OnConfiguration(Without, committed: true);
        Assert.False(again.IsAdmitted);
    }

    [Fact]
    public void MayHaveMissedRemoval_is_true_for_a_member_until_its_removal_commits()
    {
        var member = Begun(isAdmitted: true);
        member.OnConfiguration(With, committed: true);
        Assert.True(member.MayHaveMissedRemoval);

        member.OnConfiguration(Without, committed: false);
        Assert.True(member.MayHaveMissedRemoval);

        member.OnConfiguration(Without, committed: true);
        Assert.False(member.MayHaveMissedRemoval);

        var outsider = Begun(isAdmitted: false);
        outsider.OnConfiguration(Without, committed: false);
        Assert.False(outsider.MayHaveMissedRemoval);
    }

    [Fact]
    public void MayHaveMissedRemoval_is_true_after_a_restart_without_the_join_option()
    {
        var left = Begun(isAdmitted: true, isToldToJoin: true);
        Assert.False(left.MayHaveMissedRemoval);

        left.OnConfiguration(Without, committed: false);
        Assert.Equal((false, false), (left.IsAdmitted, left.MayHaveMissedRemoval));

        var restarted = Begun(isAdmitted: true);
        restarted.OnConfiguration(Without, committed: false);
        Assert.True(restarted.MayHaveMissedRemoval);
    }

    private static LocalMembership Begun(bool isAdmitted, bool isToldToJoin = false)
    {
        var admission = new LocalMembership(Self, isToldToJoin);
        admission.Begin(isAdmitted);
        return admission;
    }

    private static ClusterConfiguration Of(params ulong[] ids) =>
        ClusterConfiguration.OfVoters(ids.Select(id => new RaftMember(new NodeId(id), $"n{id}", $"n{id}:3700", $"n{id}:3800")));
}
