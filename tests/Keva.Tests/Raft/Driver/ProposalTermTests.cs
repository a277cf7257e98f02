using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Driver;

/// <summary>
/// A proposal is valid for one term. If an entry of a later term is applied first, the proposer considers the proposal lost and retries it.
/// If the original proposal still took effect, the command would be applied twice.
/// </summary>
public sealed class ProposalTermTests
{
    private static ServerUnderTest FollowerWhoseDiskIsSlow()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.HoldsWrites = true;
        return follower.Receive(3, new HeartbeatRequest(new Term(4), LogIndex.Zero, 1, StateHashMark.None));
    }

    [Fact]
    public void A_proposal_for_a_past_or_future_term_is_refused()
    {
        var leader = Clusters.LeaderOfThree();
        leader.ProposeFor(new Term(0), "a").ProposeFor(new Term(2), "b");

        Assert.Equal([("a", ProposalRefusal.NotLeader), ("b", ProposalRefusal.NotLeader)], leader.Refused);
        Assert.Equal("1:-", leader.LogText);
    }

    [Fact]
    public void A_proposal_to_a_server_that_knows_no_leader_is_refused()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3));
        server.Propose("a");

        Assert.Equal([("a", ProposalRefusal.NotLeader)], server.Refused);
    }

    [Fact]
    public void A_follower_forwards_a_proposal_with_the_term_that_it_was_made_for()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Propose("a");

        Assert.Equal(new Term(3), follower.SingleSent<ForwardProposals>(to: 2).Term);
    }

    [Fact]
    public void A_flush_forwards_only_the_proposals_of_the_current_term()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        var now = follower.Now;
        follower.Driver.Propose(new Term(3), ServerUnderTest.ProposalsOf("old"));
        follower.Driver.Receive(ServerUnderTest.Node(3), new HeartbeatRequest(new Term(4), LogIndex.Zero, 1, StateHashMark.None), now);
        follower.Driver.Propose(new Term(4), ServerUnderTest.ProposalsOf("new"));
        follower.Settle();

        var forwarded = follower.SingleSent<ForwardProposals>(to: 3);
        Assert.Equal(new Term(4), forwarded.Term);
        Assert.Equal(ServerUnderTest.ProposalsOf("new")[0].Id, Assert.Single(forwarded.Proposals).Id);
        Assert.Equal([("old", ProposalRefusal.NotLeader)], follower.Refused);
    }

    [Fact]
    public void A_proposal_that_waits_to_be_forwarded_is_refused_when_the_term_ends_first()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Driver.Propose(new Term(3), ServerUnderTest.ProposalsOf("a"));
        follower.Receive(3, new HeartbeatRequest(new Term(4), LogIndex.Zero, 1, StateHashMark.None));

        Assert.Empty(follower.SentOf<ForwardProposals>());
        Assert.Equal([("a", ProposalRefusal.NotLeader)], follower.Refused);
    }

    [Fact]
    public void A_proposal_is_forwarded_when_its_term_is_durable()
    {
        var follower = FollowerWhoseDiskIsSlow();
        follower.Propose("a");
        Assert.Empty(follower.SentOf<ForwardProposals>());

        follower.Persist();
        Assert.Equal(new Term(4), follower.SingleSent<ForwardProposals>(to: 3).Term);
    }

    [Fact]
    public void A_proposal_that_waited_long_for_the_disk_is_refused_and_takes_no_effect_afterwards()
    {
        // By then the client may have given up, read the old value, and written another value.
        var follower = FollowerWhoseDiskIsSlow();
        follower.Propose("a");
        for (var i = 0; i < ServerUnderTest.Options.ElectionTicks; i++)
        {
            follower.Tick().Receive(3, new HeartbeatRequest(new Term(4), LogIndex.Zero, 1, StateHashMark.None));
        }

        Assert.Equal([("a", ProposalRefusal.NotLeader)], follower.Refused);
        follower.Persist();
        Assert.Empty(follower.SentOf<ForwardProposals>());
    }

    [Fact]
    public void A_proposal_that_waits_to_enter_the_log_is_refused_when_the_leader_is_deposed_first()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Driver.Propose(new Term(1), ServerUnderTest.ProposalsOf("a"));
        leader.Receive(3, new HeartbeatRequest(new Term(2), LogIndex.Zero, 1, StateHashMark.None));

        Assert.Equal([("a", ProposalRefusal.NotLeader)], leader.Refused);
        Assert.Equal("1:-", leader.LogText);
    }

    [Fact]
    public void A_forwarded_proposal_of_an_earlier_term_is_refused_by_the_leader_of_a_later_one()
    {
        var leader = new ServerUnderTest(1, ServerSetup.InTerm(4)).Elect().Forget();
        leader.Receive(2, new ForwardProposals(new Term(4), ServerUnderTest.ProposalsOf("a")));

        var refused = leader.SingleSent<ForwardRefused>(to: 2);
        Assert.Equal(ProposalRefusal.NotLeader, refused.Reason);
        Assert.Equal(ServerUnderTest.ProposalsOf("a")[0].Id, Assert.Single(refused.Proposals));
        Assert.Equal("5:-", leader.LogText);
    }

    [Fact]
    public void A_forwarded_proposal_is_accepted_by_the_leader_of_its_term()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new ForwardProposals(new Term(1), ServerUnderTest.ProposalsOf("a", "b")));

        Assert.Equal("1:- 1:a 1:b", leader.LogText);
    }

    [Fact]
    public void A_refusal_of_forwarded_proposals_reaches_the_clients_even_from_an_older_term()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(2, new ForwardRefused(new Term(2), new Term(2), [ServerUnderTest.ProposalsOf("a")[0].Id], ProposalRefusal.Busy));

        Assert.Equal([("a", ProposalRefusal.Busy)], follower.Refused);
    }

    [Fact]
    public void Proposals_beyond_the_uncommitted_byte_limit_are_refused_as_busy()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUncommittedBytes = 30 });
        leader.Propose("a", "b", "c");
        Assert.Equal("1:- 1:a 1:b", leader.LogText);
        Assert.Equal([("c", ProposalRefusal.Busy)], leader.Refused);

        leader.AnswerAppends(2).Propose("d");
        Assert.Equal("1:- 1:a 1:b 1:d", leader.LogText);
    }

    [Fact]
    public void A_short_proposal_that_would_fit_is_refused_together_with_its_preface()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUncommittedBytes = 30 }).Propose("aaa");
        var batch = ServerUnderTest.ProposalsOf("preface", "b");

        leader.Do(driver => driver.Propose(driver.Core.Term, [batch[0] with { IsPreface = true }, batch[1]]));

        Assert.Equal("1:- 1:aaa", leader.LogText);
        Assert.Equal("1:- 1:aaa 1:c", leader.Propose("c").LogText);
    }

    [Theory]
    [InlineData("1:- 1:a", "long")]
    [InlineData("1:- 1:a", "long", "longer")]
    [InlineData("1:- 1:a 1:p 1:b", "long", "b")]
    [InlineData("1:- 1:a 1:p 1:b", "b", "long")]
    public void A_preface_enters_the_log_only_together_with_a_proposal(string log, params string[] commands)
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUncommittedBytes = 43 }).Propose("a");
        var batch = ServerUnderTest.ProposalsOf(["p", .. commands]);

        leader.Do(driver => driver.Propose(driver.Core.Term, [batch[0] with { IsPreface = true }, .. batch.Skip(1)]));

        Assert.Equal(log, leader.LogText);
        Assert.Contains(("long", ProposalRefusal.Busy), leader.Refused);
        Assert.Equal(log + " 1:c", leader.AnswerAppends(2).Propose("c").LogText);
    }

    [Fact]
    public void Committed_but_unapplied_entries_count_towards_the_proposal_limit()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUncommittedBytes = 30, MaxUnappliedBytes = 1 });
        leader.HoldsWrites = true;
        leader.Propose("a", "b").AnswerAppends(2).AnswerAppends(3).Propose("c");
        Assert.Equal((3, 1), (leader.Log.CommitIndex.Value, leader.Log.AppliedIndex.Value));
        Assert.Equal([("c", ProposalRefusal.Busy)], leader.Refused);

        leader.Machine.HoldsApplying = true;
        leader.Persist().Propose("d", "e");
        Assert.Equal("1:- 1:a 1:b 1:d", leader.LogText);
        leader.Machine.HoldsApplying = false;
        leader.Settle();
        leader.Propose("f");
        Assert.Equal("1:- 1:a 1:b 1:d 1:f", leader.LogText);
    }

    [Fact]
    public void A_proposal_larger_than_the_limit_is_accepted_if_no_proposal_is_pending()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUncommittedBytes = 1 });
        leader.Propose("a").Propose("b");

        Assert.Equal("1:- 1:a", leader.LogText);
    }

    [Fact]
    public void A_small_pending_proposal_does_not_block_a_large_proposal()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUncommittedBytes = 30 });

        leader.Propose("a").Propose("longest").Propose("c");

        Assert.Equal([("c", ProposalRefusal.Busy)], leader.Refused);
    }

    [Fact]
    public void A_leader_refuses_proposals_during_a_leadership_transfer()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.Core.TransferLeadership(ServerUnderTest.Node(2))).Propose("a");

        Assert.Equal([("a", ProposalRefusal.Stopping)], leader.Refused);
    }

    [Fact]
    public void A_stopping_server_refuses_both_local_and_forwarded_proposals()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.BeginStop()).Propose("a").Forget();
        leader.Receive(2, new ForwardProposals(new Term(1), ServerUnderTest.ProposalsOf("b")));

        Assert.Equal([("a", ProposalRefusal.Stopping)], leader.Refused);
        Assert.Equal(ProposalRefusal.Stopping, leader.SingleSent<ForwardRefused>(to: 2).Reason);
        Assert.Equal("1:-", leader.LogText);
    }
}
