using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Driver;

/// <summary>Any server takes a request to change the configuration, and sees it through.</summary>
public sealed class ConfigurationRequestTests
{
    private static readonly ConfigurationChange WithoutThree = ConfigurationChange.ToRemove(ServerUnderTest.Node(3));

    [Fact]
    public void A_follower_forwards_a_change_and_keeps_waiting_after_the_leader_accepts_it()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => driver.RequestChange(7, WithoutThree));
        var request = follower.SingleSent<ForwardChange>(to: 2);
        Assert.Equal((new Term(3), 7L, WithoutThree), (request.Term, request.RequestId, request.Change));

        follower.Receive(2, new ForwardChangeAnswer(new Term(3), 7, ConfigurationRefusal.None, "", IsComplete: false));
        Assert.Empty(follower.EndedChanges);
    }

    [Fact]
    public void A_follower_completes_a_request_when_it_sees_the_configuration_committed()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => driver.RequestChange(7, WithoutThree));
        var entry = new LogEntry(
            new LogIndex(1), new Term(3), EntryKind.Configuration, ClusterConfigurationCodec.Encode(ServerUnderTest.Voters(1, 2)));
        follower.Receive(2, new AppendEntriesRequest(new Term(3), EntryId.Zero, new EntryBatch([entry]), LogIndex.Zero));
        Assert.Empty(follower.EndedChanges);

        follower.Receive(2, new CommitNotice(new Term(3), new LogIndex(1)));
        Assert.Equal([(7, ConfigurationRefusal.None, "")], follower.EndedChanges);
    }

    [Fact]
    public void A_removed_server_completes_its_request_from_the_response_of_the_leader()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => driver.RequestChange(7, ConfigurationChange.ToRemove(follower.Id)));
        follower.Receive(2, new ForwardChangeAnswer(new Term(3), 7, ConfigurationRefusal.None, "", IsComplete: true));

        Assert.Equal([(7, ConfigurationRefusal.None, "")], follower.EndedChanges);
    }

    [Fact]
    public void The_leader_starts_a_forwarded_change_only_once_and_reports_completion()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new ForwardChange(leader.Term, 7, WithoutThree));
        Assert.Equal((ConfigurationRefusal.None, false), Answer(leader));
        Assert.True(leader.Core.Configuration.IsJoint);

        leader.TakeSent();
        leader.Receive(2, new ForwardChange(leader.Term, 7, WithoutThree));
        Assert.Equal((ConfigurationRefusal.ChangeUnderWay, false), Answer(leader));

        leader.Receive(2, new AppendEntriesAccepted(leader.Term, leader.Log.LastIndex));
        leader.Receive(2, new AppendEntriesAccepted(leader.Term, leader.Log.LastIndex));
        leader.TakeSent();
        var last = leader.Log.LastIndex;
        leader.Receive(2, new ForwardChange(leader.Term, 7, WithoutThree));
        Assert.Equal((ConfigurationRefusal.None, true), Answer(leader));
        Assert.Equal(last, leader.Log.LastIndex);
    }

    [Fact]
    public void A_pending_change_is_forwarded_to_the_new_leader()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => driver.RequestChange(7, WithoutThree));
        follower.TakeSent();
        follower.Receive(3, new HeartbeatRequest(new Term(4), LogIndex.Zero, 1, StateHashMark.None))
            .Tick(2 * ServerUnderTest.Options.HeartbeatTicks);

        Assert.Equal(new Term(4), follower.SingleSent<ForwardChange>(to: 3).Term);
    }

    [Fact]
    public void An_invalid_change_fails_at_once_with_the_reason()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.RequestChange(7, new ConfigurationChange([], [ServerUnderTest.Node(9)], [])));

        Assert.Equal([(7, ConfigurationRefusal.Invalid, "0000000000000009 is not a member")], leader.EndedChanges);
    }

    [Fact]
    public void A_request_without_a_leader_ends_when_its_time_is_up()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3));
        server.Do(driver => driver.RequestChange(7, WithoutThree));
        server.Tick(ServerUnderTest.Options.ElectionTicks * 10);

        Assert.Equal([(7, ConfigurationRefusal.NotLeader, "")], server.EndedChanges);
    }

    [Fact]
    public void A_started_change_times_out_if_it_is_not_committed()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.RequestChange(7, WithoutThree));
        for (var i = 0; i < ServerUnderTest.Options.ElectionTicks * 10 && leader.Core.Role == RoleKind.Leader; i++)
        {
            leader.Tick().Receive(
                2,
                new HeartbeatResponse(
                    leader.Term, 0, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime));
            leader.Receive(
                3,
                new HeartbeatResponse(
                    leader.Term, 0, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime));
        }

        Assert.Equal(ConfigurationRefusal.TimedOut, Assert.Single(leader.EndedChanges).Refusal);
    }

    [Fact]
    public void A_change_in_the_log_of_a_deposed_leader_times_out()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.RequestChange(7, WithoutThree));
        leader.Tick(ServerUnderTest.Options.ElectionTicks * 10);

        Assert.NotEqual(RoleKind.Leader, leader.Core.Role);
        Assert.Equal(ConfigurationRefusal.TimedOut, Assert.Single(leader.EndedChanges).Refusal);
    }

    [Theory]
    [InlineData(ConfigurationRefusal.NotLeader)]
    [InlineData(ConfigurationRefusal.ChangeUnderWay)]
    [InlineData(ConfigurationRefusal.Stopping)]
    [InlineData(ConfigurationRefusal.DiskFull)]
    [InlineData(ConfigurationRefusal.Invalid)]
    internal void A_refusal_does_not_fail_a_request_while_another_attempt_is_unanswered(ConfigurationRefusal refusal)
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => driver.RequestChange(7, WithoutThree));
        follower.Tick(2 * ServerUnderTest.Options.HeartbeatTicks);

        follower.Receive(2, new ForwardChangeAnswer(new Term(3), 7, refusal, "", IsComplete: false));
        follower.Tick(ServerUnderTest.Options.ElectionTicks * 10);

        Assert.Equal(ConfigurationRefusal.TimedOut, Assert.Single(follower.EndedChanges).Refusal);
    }

    [Fact]
    public void A_leader_begins_no_change_that_was_sent_in_an_earlier_term()
    {
        var leader = Clusters.LeaderOfThree();

        leader.Receive(2, new ForwardChange(new Term(leader.Term.Value - 1), 7, WithoutThree));

        Assert.False(leader.Core.Configuration.IsJoint);
    }

    [Fact]
    public void A_follower_forwards_a_transfer_request_to_the_leader()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => Assert.True(driver.RequestTransfer(follower.Id)));
        Assert.Equal(new ForwardTransfer(new Term(3), follower.Id), follower.SingleSent<ForwardTransfer>(to: 2));

        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new AppendEntriesAccepted(leader.Term, leader.Log.LastIndex));
        leader.Receive(3, new ForwardTransfer(leader.Term, ServerUnderTest.Node(2)));
        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: 2));
    }

    [Fact]
    public void A_server_ignores_a_removal_notice_that_is_older_than_its_configuration()
    {
        var named = new LogEntry(
            new LogIndex(1), new Term(3), EntryKind.Configuration, ClusterConfigurationCodec.Encode(ServerUnderTest.Voters(1, 2, 3)));
        var server = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        server.Receive(2, new AppendEntriesRequest(new Term(3), EntryId.Zero, new EntryBatch([named]), LogIndex.Zero));

        server.Receive(2, new MembershipEnded(new Term(4), new EntryId(new LogIndex(9), new Term(2))));
        Assert.False(server.HeardThatMembershipEnded);

        server.Receive(2, new MembershipEnded(new Term(4), new EntryId(new LogIndex(2), new Term(3))));
        Assert.True(server.HeardThatMembershipEnded);
    }

    [Fact]
    public void A_leader_sends_its_last_committed_entry_to_a_former_member()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new AppendEntriesAccepted(leader.Term, leader.Log.LastIndex));
        leader.Do(driver => driver.TellMembershipEnded(ServerUnderTest.Node(9)));

        Assert.Equal(new MembershipEnded(leader.Term, leader.Log.LastEntry), leader.SingleSent<MembershipEnded>(to: 9));
    }

    private static (ConfigurationRefusal Refusal, bool IsComplete) Answer(ServerUnderTest leader)
    {
        var answer = leader.SingleSent<ForwardChangeAnswer>(to: 2);
        Assert.Equal(7, answer.RequestId);
        return (answer.Refusal, answer.IsComplete);
    }
}
