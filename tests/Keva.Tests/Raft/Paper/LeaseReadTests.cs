using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§6.4.1: reads by lease. A lease is safe as long as the servers that granted it elect no other leader.</summary>
public sealed class LeaseReadTests
{
    [Fact]
    public void A_leader_with_a_lease_serves_a_read_at_once()
    {
        var leader = LeaderWithLease();
        leader.Read(lease: true);

        Assert.Equal([new ConfirmedRead(1, new LogIndex(1))], leader.Reads);
    }

    [Fact]
    public void A_lease_expires_before_the_followers_can_elect_another_leader()
    {
        var leader = LeaderWithLease();
        leader.Tick((int)(0.8 * (ServerUnderTest.Options.ElectionTicks - 1)) + 1).Read(lease: true);

        Assert.Empty(leader.Reads);
    }

    [Fact]
    public void A_lease_starts_when_the_heartbeats_are_sent()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(2);
        var sent = leader.SentOf<HeartbeatRequest>(2)[^1].Round;
        leader.Tick(7);
        leader.Receive(
            2,
            new HeartbeatResponse(
                leader.Term, sent, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime));
        leader.Tick().Read(lease: true);

        Assert.Empty(leader.Reads);
    }

    [Fact]
    public void A_lease_is_limited_by_the_shortest_lease_time_in_its_quorum()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(2);
        var impatient = ServerUnderTest.Options with { ElectionTicks = 4 };
        var round = leader.SentOf<HeartbeatRequest>(2)[^1].Round;
        leader.Receive(
            2, new HeartbeatResponse(leader.Term, round, LogIndex.Zero, StateHashMark.None, CanPersist: true, impatient.LeaseTime));
        leader.Tick(2).Read(lease: true);
        Assert.Single(leader.Reads);

        leader.Tick().Read(lease: true);
        Assert.Single(leader.Reads);
    }

    [Fact]
    public void A_heartbeat_response_carries_the_lease_time_of_the_follower()
    {
        var follower = new ServerUnderTest(
            1, new ServerSetup { Options = ServerUnderTest.Options with { ElectionTicks = 21, LeaseFraction = 0.5 } });
        follower.Receive(2, new HeartbeatRequest(new Term(1), LogIndex.Zero, 1, StateHashMark.None));

        Assert.Equal(TimeSpan.FromMilliseconds(100), follower.SingleSent<HeartbeatResponse>(to: 2).LeaseTime);
    }

    [Fact]
    public void Before_an_entry_of_its_term_is_committed_a_leader_has_no_lease()
    {
        var leader = Clusters.NewLeaderOfThree();
        leader.AnswerHeartbeats(2).Read(lease: true);

        Assert.Empty(leader.Reads);
    }

    [Fact]
    public void A_single_server_always_holds_the_lease()
    {
        var server = new ServerUnderTest(1, new ServerSetup { Configuration = ServerUnderTest.Voters(1) }).Tick(10);
        server.Tick(100).Read(lease: true);

        Assert.Single(server.Reads);
    }

    [Fact]
    public void A_follower_requests_a_read_index_even_for_a_lease_read()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Read(lease: true);

        Assert.NotNull(follower.SingleSent<ReadIndexRequest>(to: 2));
    }

    [Fact]
    public void A_leader_serves_no_lease_read_after_TimeoutNow_even_if_the_transfer_fails()
    {
        // The target may be slow. Whenever the message arrives, the target starts an election without waiting for this leader's lease to
        // expire.
        var leader = LeaderWithLease();
        leader.Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(3)));
        for (var i = 0; i < 2 * ServerUnderTest.Options.ElectionTicks; i++)
        {
            leader.Tick().AnswerHeartbeats(2).AnswerHeartbeats(3);
        }

        leader.Read(lease: true);
        Assert.Empty(leader.Reads);
        leader.AnswerHeartbeats(2);
        Assert.Single(leader.Reads);
    }

    [Fact]
    public void A_restarted_server_grants_no_vote_for_one_election_timeout()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3));
        server.Receive(2, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: false));
        server.Receive(2, new PreVoteRequest(new Term(4), EntryId.Zero));
        Assert.Equal(new Term(3), server.Term);
        Assert.False(server.SingleSent<PreVoteResponse>(to: 2).Granted);

        server.Forget().Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: false));
        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
    }

    [Fact]
    public void A_restarted_server_withholds_its_vote_for_its_former_longer_election_timeout()
    {
        const int Former = 50;
        var options = ServerUnderTest.Options with { FormerElectionTicks = Former };
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3) with { Options = options }).Tick(Former - 1);
        server.Receive(2, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: false));
        Assert.Equal(new Term(3), server.Term);
        Assert.Empty(server.SentOf<PreVoteRequest>());

        server.Tick().Receive(2, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: false));
        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
    }

    [Fact]
    public void A_server_on_its_first_start_votes_at_once()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, new VoteRequest(new Term(1), EntryId.Zero, LeadershipTransfer: false));

        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
    }

    [Fact]
    public void A_follower_honours_the_lease_of_its_leader_even_after_it_sees_a_higher_term()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(3, new ForwardRefused(new Term(4), new Term(4), [], ProposalRefusal.NotLeader));
        Assert.Equal(new Term(4), follower.Term);
        follower.Forget();

        follower.Receive(3, new VoteRequest(new Term(4), EntryId.Zero, LeadershipTransfer: false));
        follower.Receive(3, new PreVoteRequest(new Term(5), EntryId.Zero));
        Assert.Empty(follower.SentOf<VoteResponse>());
        Assert.False(follower.SingleSent<PreVoteResponse>().Granted);
    }

    [Fact]
    public void A_deposed_leader_serves_nothing_by_lease()
    {
        var leader = LeaderWithLease();
        leader.Receive(3, new HeartbeatRequest(new Term(2), LogIndex.Zero, 1, StateHashMark.None)).Read(lease: true);

        Assert.Equal(RoleKind.Follower, leader.Core.Role);
        Assert.Empty(leader.Reads);
    }

    private static ServerUnderTest LeaderWithLease()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(2).AnswerHeartbeats(2);
        return leader;
    }
}
