using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>Elections and handovers among servers whose disks are full, so that only the journals' reserves take writes.</summary>
public sealed class FullDiskElectionTests
{
    private static readonly int Timeout = ServerUnderTest.Options.ElectionTicks;

    [Fact]
    public void A_server_with_a_full_disk_is_elected_and_confirms_reads()
    {
        var server = FullFollower().Tick(3 * Timeout).Elect();

        server.AnswerHeartbeats(2, canPersist: false).AnswerAppends(2).Read();
        server.AnswerHeartbeats(2, canPersist: false);

        Assert.Single(server.Reads);
    }

    [Fact]
    public void A_server_with_a_full_disk_lets_servers_with_disk_space_campaign_first()
    {
        var server = FullFollower().Tick((3 * Timeout) - 1);
        Assert.Empty(server.SentOf<PreVoteRequest>());

        Assert.NotEmpty(server.Tick().SentOf<PreVoteRequest>());
    }

    [Fact]
    public void A_server_whose_full_disk_begins_to_fail_does_not_campaign()
    {
        var server = FullFollower().Do(driver => driver.OnJournalStalled(isOnlyFull: false));

        server.Receive(2, new TimeoutNow(server.Term)).Tick(20 * Timeout);

        Assert.Empty(server.Sent);
    }

    [Fact]
    public void A_server_whose_reserve_is_used_up_asks_for_no_vote_and_raises_its_term_only_once()
    {
        var server = FullFollower().Tick(3 * Timeout);
        server.HoldsWrites = true;

        server.Campaign().Forget().Tick(100 * Timeout);

        Assert.Empty(server.Sent);
        Assert.Equal((RoleKind.Follower, new Term(2)), (server.Core.Role, server.Term));
    }

    [Fact]
    public void A_server_campaigns_again_once_its_reserve_has_taken_its_vote()
    {
        var server = FullFollower().Tick(3 * Timeout);
        server.HoldsWrites = true;
        server.Campaign().Tick(100 * Timeout);

        server.Persist().Forget().Tick();

        Assert.NotEmpty(server.SentOf<PreVoteRequest>());
    }

    [Fact]
    public void A_vote_leaves_a_full_disk_only_when_it_is_durable()
    {
        var server = FullFollower().Tick(Timeout);
        server.HoldsWrites = true;

        server.Receive(3, new VoteRequest(new Term(2), server.Log.LastEntry, LeadershipTransfer: false));
        Assert.Empty(server.Sent);

        Assert.True(server.Persist().SingleSent<VoteResponse>(to: 3).Granted);
    }

    [Fact]
    public void A_new_leader_with_a_full_disk_hands_over_only_to_followers_that_have_reported_disk_space()
    {
        var leader = FullFollower().Tick(3 * Timeout).Elect();

        leader.Tick().AnswerAppends(2).AnswerAppends(3).Tick();
        Assert.Empty(leader.SentOf<TimeoutNow>());

        leader.AnswerHeartbeats(2).AnswerHeartbeats(3).Tick();
        Assert.Single(leader.SentOf<TimeoutNow>());
    }

    [Fact]
    public void A_leader_refuses_to_hand_over_to_a_follower_with_a_full_disk() =>
        Assert.False(Clusters.LeaderOfThree().AnswerHeartbeats(2, canPersist: false).Driver.RequestTransfer(ServerUnderTest.Node(2)));

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 2)]
    public void A_stopping_leader_prefers_a_successor_with_disk_space_but_accepts_a_full_one(bool has3Space, int successor)
    {
        var leader = FullLeader().AnswerHeartbeats(3, has3Space);

        leader.Do(driver => driver.BeginStop());

        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: successor));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_whose_reserve_is_used_up_hands_over_only_if_the_others_still_store_entries(bool othersStore)
    {
        var leader = FullLeader();
        leader.HoldsWrites = true;
        leader.Do(driver => driver.Propose(leader.Term, [new(default, "a"u8.ToArray()) { MayUseReserve = true }]));
        leader.AnswerAppends(2);
        if (othersStore)
        {
            leader.AnswerAppends(3);
        }

        for (var tick = 0; tick < 8 * Timeout; tick++)
        {
            Assert.Empty(leader.SentOf<TimeoutNow>());
            leader.Tick().AnswerHeartbeats(2, canPersist: false).AnswerHeartbeats(3, canPersist: false);
        }

        Assert.Equal(othersStore, leader.SentOf<TimeoutNow>().Count > 0);
    }

    private static ServerUnderTest FullFollower() =>
        Clusters.FollowerOf2(ServerSetup.InTerm(1)).Do(driver => driver.OnJournalStalled(isOnlyFull: true));

    private static ServerUnderTest FullLeader() => Clusters.LeaderOfThree()
        .AnswerHeartbeats(2, canPersist: false)
        .AnswerHeartbeats(3, canPersist: false)
        .Do(driver => driver.OnJournalStalled(isOnlyFull: true));
}
