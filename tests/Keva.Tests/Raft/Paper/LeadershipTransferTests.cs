using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§3.10: leadership transfer.</summary>
public sealed class LeadershipTransferTests
{
    [Fact]
    public void An_up_to_date_target_gets_TimeoutNow_at_once()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(3)));

        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: 3));
    }

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 2)]
    public void The_least_preferred_successor_is_chosen_only_if_no_other_follower_has_answered_in_this_term(
        bool hasOtherAnswered,
        int successor)
    {
        var leader = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        leader.LastChoice = ServerUnderTest.Node(2);
        leader.Receive(2, new TimeoutNow(new Term(1)));
        leader.Receive(2, new VoteResponse(new Term(2), Granted: true));
        leader.Receive(2, new AppendEntriesAccepted(new Term(2), leader.Core.Log.LastIndex));
        if (hasOtherAnswered)
        {
            leader.Receive(3, new AppendEntriesAccepted(new Term(2), leader.Core.Log.LastIndex));
        }

        leader.Do(driver => driver.Core.TransferLeadership(target: null));

        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: successor));
    }

    [Fact]
    public void A_target_that_is_behind_gets_the_entries_first()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(3)));
        Assert.Empty(leader.SentOf<TimeoutNow>());

        leader.AnswerAppends(3);
        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: 3));
    }

    [Fact]
    public void TimeoutNow_starts_an_election_without_a_pre_vote()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Receive(2, new TimeoutNow(new Term(1)));

        Assert.Equal(RoleKind.Candidate, follower.Core.Role);
        Assert.Equal(new VoteRequest(new Term(2), EntryId.Zero, LeadershipTransfer: true), follower.SingleSent<VoteRequest>(to: 3));
        Assert.Empty(follower.SentOf<PreVoteRequest>());
    }

    [Fact]
    public void A_vote_request_for_a_transfer_overrides_leader_stickiness()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Receive(3, new VoteRequest(new Term(2), EntryId.Zero, LeadershipTransfer: true));

        Assert.True(follower.SingleSent<VoteResponse>(to: 3).Granted);
    }

    [Fact]
    public void A_transfer_is_aborted_after_an_election_timeout()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(3))).Propose("a");
        Assert.Equal("1:-", leader.LogText);

        for (var i = 0; i < ServerUnderTest.Options.ElectionTicks; i++)
        {
            leader.Tick().AnswerHeartbeats(2);
        }

        leader.Propose("b");
        Assert.Equal("1:- 1:b", leader.LogText);
    }

    [Fact]
    public void A_target_that_catches_up_slowly_still_gets_a_whole_election_timeout_to_campaign()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(3)));

        WaitAlmostForTimeout();
        leader.Receive(3, new AppendEntriesAccepted(leader.Term, leader.Log.LastIndex));
        WaitAlmostForTimeout();
        leader.Propose("b");

        Assert.Equal(ProposalRefusal.Stopping, Assert.Single(leader.Refused).Reason);

        void WaitAlmostForTimeout()
        {
            for (var i = 1; i < ServerUnderTest.Options.ElectionTicks; i++)
            {
                leader.Tick().AnswerHeartbeats(2);
            }
        }
    }

    [Fact]
    public void A_leader_hands_over_only_to_a_voter_that_it_knows()
    {
        var leader = Clusters.LeaderOfThree();

        Assert.False(leader.Core.TransferLeadership(ServerUnderTest.Node(9)));
        Assert.False(leader.Core.TransferLeadership(leader.Id));
    }

    [Fact]
    public void Only_a_leader_hands_over()
    {
        Assert.False(new ServerUnderTest(1).Core.TransferLeadership(null));
    }

    [Fact]
    public void A_transfer_without_a_target_chooses_the_most_up_to_date_follower()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").AnswerAppends(3).Do(driver => driver.Core.TransferLeadership(null));

        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: 3));
    }

    [Fact]
    public void A_follower_whose_disk_is_full_is_not_chosen()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").AnswerAppends(3).AnswerHeartbeats(3, canPersist: false).Do(driver => driver.Core.TransferLeadership(null));
        Assert.Empty(leader.SentOf<TimeoutNow>());

        leader.AnswerAppends(2);
        Assert.NotNull(leader.SingleSent<TimeoutNow>(to: 2));
    }

    [Fact]
    public void A_leader_whose_disk_is_full_hands_over_to_a_server_that_can_win_without_its_vote()
    {
        var leader = Clusters.LeaderOfThree();
        leader.HoldsWrites = true;
        leader.Do(driver => driver.OnJournalStalled()).Tick();

        Assert.Single(leader.SentOf<TimeoutNow>());
    }

    [Fact]
    public void A_leader_with_a_full_disk_stays_leader_if_no_follower_can_win_without_its_vote()
    {
        // As leader, the server still serves reads. If it stepped down, it could not even vote.
        var leader = Clusters.LeaderOfThree();
        leader.HoldsWrites = true;
        leader.AnswerHeartbeats(3, canPersist: false).Do(driver => driver.OnJournalStalled()).Tick(3);

        Assert.Empty(leader.SentOf<TimeoutNow>());
        Assert.True(leader.Driver.IsLeader);
        leader.Read();
        leader.AnswerHeartbeats(2);
        Assert.Single(leader.Reads);
    }

    [Fact]
    public void A_leader_whose_disk_is_full_refuses_proposals_and_says_why()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.OnJournalStalled()).Propose("a");

        Assert.Equal([("a", ProposalRefusal.DiskFull)], leader.Refused);
    }

    [Fact]
    public void A_proposal_that_arrives_just_before_the_disk_stalls_enters_the_log()
    {
        var leader = Clusters.LeaderOfThree();
        var before = leader.Driver.Core.Log.LastIndex;

        leader.Do(driver =>
        {
            driver.Propose(driver.Core.Term, [new(default, "a"u8.ToArray())]);
            driver.OnJournalStalled();
        });

        Assert.Equal(before.Next(), leader.Driver.Core.Log.LastIndex);
    }

    [Fact]
    public void A_server_with_a_full_disk_does_not_campaign_even_on_TimeoutNow()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Do(driver => driver.OnJournalStalled());
        follower.Receive(2, new TimeoutNow(new Term(1))).Tick(50);

        Assert.Empty(follower.SentOf<VoteRequest>());
        Assert.Empty(follower.SentOf<PreVoteRequest>());
    }

    [Fact]
    public void A_server_campaigns_again_once_its_disk_has_space()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Do(driver => driver.OnJournalStalled()).Tick(50);
        follower.Do(driver => driver.OnJournalResumed()).Tick(50);

        Assert.NotEmpty(follower.SentOf<PreVoteRequest>());
    }

    [Fact]
    public void A_leader_with_a_damaged_checkpoint_transfers_leadership()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.OnSnapshotFailed(ServerUnderTest.Node(2))).Tick();
        Assert.Empty(leader.SentOf<TimeoutNow>());

        leader.Do(driver => driver.OnSnapshotFailed(ServerUnderTest.Node(2), isDamaged: true)).Tick();
        Assert.Single(leader.SentOf<TimeoutNow>());
    }

    [Fact]
    public void A_stopping_leader_transfers_leadership()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.BeginStop());

        Assert.Single(leader.SentOf<TimeoutNow>());
    }

    [Fact]
    public void A_leader_with_a_full_disk_finds_a_successor_within_three_ticks()
    {
        for (var phase = 0; phase < ServerUnderTest.Options.ElectionTicks; phase++)
        {
            var leader = Clusters.LeaderOfThree();
            for (var tick = 0; tick < phase; tick++)
            {
                leader.Tick().AnswerHeartbeats(2).AnswerHeartbeats(3);
            }

            leader.Do(driver => driver.OnJournalStalled());
            for (var tick = 0; tick < 3; tick++)
            {
                leader.Tick().AnswerHeartbeats(2).AnswerHeartbeats(3);
            }

            Assert.NotEmpty(leader.SentOf<TimeoutNow>());
        }
    }

    [Fact]
    public void A_leader_repeats_TimeoutNow_with_each_heartbeat_until_the_transfer_times_out()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(2)));
        Assert.Single(leader.SentOf<TimeoutNow>(to: 2));

        for (var tick = 0; tick < ServerUnderTest.Options.ElectionTicks; tick++)
        {
            leader.Tick().AnswerHeartbeats(2).AnswerHeartbeats(3);
        }

        var (timeout, interval) = (ServerUnderTest.Options.ElectionTicks, ServerUnderTest.Options.HeartbeatTicks);
        Assert.Equal(1 + ((timeout - 1) / interval), leader.SentOf<TimeoutNow>(to: 2).Count);
    }

    [Fact]
    public void A_stopping_leader_transfers_leadership_as_soon_as_a_follower_answers()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(ServerUnderTest.Options.ElectionTicks + 1).Do(driver => driver.BeginStop());
        Assert.Empty(leader.SentOf<TimeoutNow>());

        leader.AnswerHeartbeats(2).Tick();
        Assert.Single(leader.SentOf<TimeoutNow>());
    }
}
