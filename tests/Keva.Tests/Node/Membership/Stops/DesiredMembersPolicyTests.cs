using Keva.Node.Membership.Stops;

namespace Keva.Tests.Node.Membership.Stops;

public sealed class DesiredMembersPolicyTests
{
    private static readonly DesiredMembers RecentFive = new(Count: 5, Revision: 7, IsRecent: true);

    private readonly DesiredMembersPolicy policy = new();

    [Fact]
    public void A_node_writes_its_number_if_the_log_has_none() =>
        Assert.True(policy.ShouldWrite(3, logged: null, isTerminating: false, []));

    [Theory]
    [InlineData(5, 6, true)]
    [InlineData(5, 0, true)]
    [InlineData(5, 5, false)]
    [InlineData(5, 3, false)]
    [InlineData(0, 3, false)]
    public void A_start_replaces_a_recent_number_only_by_one_that_removes_fewer_members(int logged, int inFile, bool writes) =>
        Assert.Equal(writes, policy.ShouldWrite(inFile, RecentFive with { Count = logged }, isTerminating: false, []));

    [Fact]
    public void A_running_node_does_not_undo_a_number_that_its_file_has_yet_to_get()
    {
        policy.ShouldWrite(5, RecentFive, isTerminating: false, []);

        Assert.False(policy.ShouldWrite(5, new DesiredMembers(3, Revision: 8, IsRecent: true), isTerminating: false, []));
    }

    [Fact]
    public void A_node_repeats_the_write_of_a_change_until_another_node_has_written()
    {
        policy.ShouldWrite(5, RecentFive, isTerminating: false, []);

        Assert.True(policy.ShouldWrite(3, RecentFive, isTerminating: false, []));
        Assert.True(policy.ShouldWrite(3, RecentFive, isTerminating: false, []));
        Assert.False(policy.ShouldWrite(3, RecentFive with { Revision = 9 }, isTerminating: false, []));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_file_that_is_still_updated_replaces_a_number_that_all_files_have_had_time_to_get(bool isTerminating, bool writes) =>
        Assert.Equal(writes, policy.ShouldWrite(3, RecentFive with { IsRecent = false }, isTerminating, []));

    [Theory]
    [InlineData(5, false)]
    [InlineData(4, false)]
    [InlineData(0, false)]
    [InlineData(3, true)]
    [InlineData(1, true)]
    public void An_unchanged_file_yields_to_a_file_that_removes_fewer_members(int inOtherFile, bool writes) =>
        Assert.Equal(writes, policy.ShouldWrite(3, RecentFive with { IsRecent = false }, isTerminating: false, [3, inOtherFile]));

    [Fact]
    public void A_changed_file_does_not_wait_for_the_other_files()
    {
        policy.ShouldWrite(5, RecentFive, isTerminating: false, [5]);

        Assert.True(policy.ShouldWrite(3, RecentFive, isTerminating: false, [5]));
    }
}
