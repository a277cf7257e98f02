using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§6.4: read-only queries through the read index, by its steps.</summary>
public sealed class ReadIndexTests
{
    /// <summary>
    /// Step 1: "If the leader has not yet marked an entry from its current term committed, it waits until it has done so."
    /// </summary>
    [Fact]
    public void A_new_leader_confirms_no_read_before_an_entry_of_its_term_is_committed()
    {
        var leader = Clusters.NewLeaderOfThree(ServerSetup.InTerm(3, "1:a"));
        leader.Read();
        leader.Tick(ServerUnderTest.Options.HeartbeatTicks).AnswerHeartbeats(2).AnswerHeartbeats(3);
        Assert.Empty(leader.Reads);

        leader.AnswerAppends(2).AnswerHeartbeats(2);
        Assert.Equal([new ConfirmedRead(1, new LogIndex(2))], leader.Reads);
    }

    /// <summary>Step 2: the read index is the commit index as of the request or later.</summary>
    [Fact]
    public void The_read_index_is_the_commit_index_when_the_round_begins()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").AnswerAppends(2);
        leader.Read();
        leader.Propose("b").AnswerAppends(2).AnswerHeartbeats(2);

        Assert.Equal([new ConfirmedRead(1, new LogIndex(2))], leader.Reads);
    }

    /// <summary>Step 3: the leader "issues a new round of heartbeats and waits for their acknowledgments from a majority".</summary>
    [Fact]
    public void A_read_waits_for_a_round_of_heartbeats_that_began_after_it()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(ServerUnderTest.Options.HeartbeatTicks);
        var earlier = leader.SentOf<HeartbeatRequest>(2)[^1].Round;
        leader.Read();
        var own = leader.SentOf<HeartbeatRequest>(2)[^1].Round;
        Assert.True(own > earlier);

        leader.Receive(
            2,
            new HeartbeatResponse(
                leader.Term, earlier, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime));
        Assert.Empty(leader.Reads);
        leader.Receive(
            2,
            new HeartbeatResponse(
                leader.Term, own, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime));
        Assert.Single(leader.Reads);
    }

    [Fact]
    public void A_read_needs_a_majority_of_the_voters()
    {
        var leader = Clusters.NewLeaderOfThree(new ServerSetup { Configuration = ServerUnderTest.Voters(1, 2, 3, 4, 5) });
        leader.AnswerAppends(2).AnswerAppends(3);
        leader.Read();
        leader.AnswerHeartbeats(2);
        Assert.Empty(leader.Reads);

        leader.AnswerHeartbeats(3);
        Assert.Single(leader.Reads);
    }

    [Fact]
    public void A_read_sends_heartbeats_only_to_the_quorum_that_answered_last()
    {
        var leader = Clusters.NewLeaderOfThree(new ServerSetup { Configuration = ServerUnderTest.Voters(1, 2, 3, 4, 5) });
        leader.AnswerAppends(2).AnswerAppends(3).Tick(ServerUnderTest.Options.HeartbeatTicks).AnswerHeartbeats(3).AnswerHeartbeats(5);
        leader.Forget().Read();

        Assert.Equal([3, 5], new[] { 2, 3, 4, 5 }.Where(follower => leader.SentOf<HeartbeatRequest>(follower).Count > 0));
    }

    [Fact]
    public void An_unconfirmed_read_sends_heartbeats_to_all_followers_at_the_next_tick()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(ServerUnderTest.Options.HeartbeatTicks).AnswerHeartbeats(2);
        leader.Forget().Read();
        Assert.Empty(leader.SentOf<HeartbeatRequest>(3));

        leader.Tick().AnswerHeartbeats(3);
        Assert.Single(leader.Reads);
    }

    [Fact]
    public void Continuous_reads_starve_no_follower_of_heartbeats()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Forget();
        for (var i = 0; i < ServerUnderTest.Options.ElectionTicks; i++)
        {
            leader.Read();
            leader.Tick().AnswerHeartbeats(2);
        }

        Assert.True(
            leader.SentOf<HeartbeatRequest>(3).Count >= ServerUnderTest.Options.ElectionTicks / ServerUnderTest.Options.HeartbeatTicks);
    }

    [Fact]
    public void A_follower_whose_disk_is_full_confirms_a_read()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Read();
        leader.AnswerHeartbeats(2, canPersist: false);

        Assert.Single(leader.Reads);
    }

    /// <summary>§6.4: "the leader can use a single round of heartbeat messages for any number of read-only queries".</summary>
    [Fact]
    public void Reads_that_arrive_during_pending_rounds_share_the_next_round()
    {
        var leader = Clusters.LeaderOfThree();
        for (var i = 0; i < 10; i++)
        {
            leader.Read();
        }

        Assert.Equal(2, leader.SentOf<HeartbeatRequest>(to: 2).Count);
        leader.AnswerHeartbeats(2);
        Assert.Equal(2, leader.Reads.Count);
        leader.AnswerHeartbeats(2);
        Assert.Equal(10, leader.Reads.Count);
    }

    [Fact]
    public void A_single_server_confirms_its_reads_itself_once_it_has_committed_in_its_term()
    {
        var server = new ServerUnderTest(1, new ServerSetup { Configuration = ServerUnderTest.Voters(1) });
        server.Tick(ServerUnderTest.Options.ElectionTicks).Propose("a");
        server.Read();

        Assert.Equal([new ConfirmedRead(1, new LogIndex(2))], server.Reads);
    }

    /// <summary>§6.4: "Followers could help offload the processing of read-only queries": the leader runs steps 1–3 for them.</summary>
    [Fact]
    public void A_follower_asks_its_leader_and_serves_the_read_itself()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Read();
        Assert.Equal(new ReadIndexRequest(new Term(1), 1), follower.SingleSent<ReadIndexRequest>(to: 2));

        follower.Receive(2, new ReadIndexResponse(new Term(1), 1, new LogIndex(7), Confirmed: true));
        Assert.Equal([new ConfirmedRead(1, new LogIndex(7))], follower.Reads);
    }

    [Fact]
    public void A_leader_confirms_the_read_of_a_follower_with_a_quorum_of_heartbeats()
    {
        var leader = Clusters.NewLeaderOfThree(new ServerSetup { Configuration = ServerUnderTest.Voters(1, 2, 3, 4, 5) });
        leader.AnswerAppends(2).AnswerAppends(3);
        leader.Receive(2, new ReadIndexRequest(new Term(1), 42)).AnswerHeartbeats(3);
        Assert.Empty(leader.SentOf<ReadIndexResponse>());

        leader.AnswerHeartbeats(2);
        Assert.Equal(new ReadIndexResponse(new Term(1), 42, new LogIndex(1), Confirmed: true), leader.SingleSent<ReadIndexResponse>(to: 2));
    }

    [Fact]
    public void A_read_index_request_is_confirmed_at_once_if_its_sender_and_the_leader_form_a_quorum()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new ReadIndexRequest(new Term(1), 42));

        Assert.Equal(new ReadIndexResponse(new Term(1), 42, new LogIndex(1), Confirmed: true), leader.SingleSent<ReadIndexResponse>(to: 2));
    }

    [Fact]
    public void A_read_index_request_waits_until_the_leader_has_committed_in_its_term()
    {
        var leader = Clusters.NewLeaderOfThree(ServerSetup.InTerm(3, "1:a"));
        leader.Receive(2, new ReadIndexRequest(leader.Term, 42));
        Assert.Empty(leader.SentOf<ReadIndexResponse>());

        leader.AnswerAppends(2).AnswerHeartbeats(2);
        Assert.Equal(new LogIndex(2), leader.SingleSent<ReadIndexResponse>(to: 2).ReadIndex);
    }

    [Fact]
    public void A_read_index_request_from_a_learner_does_not_count_towards_the_quorum()
    {
        var configuration = ClusterConfiguration.Create(
            Enumerable.Range(1, 4).Select(number => new RaftMember(ServerUnderTest.Node(number), "", "", "")),
            new[] { 1, 2, 3 }.Select(ServerUnderTest.Node),
            learners: [ServerUnderTest.Node(4)]);
        var leader = Clusters.NewLeaderOfThree(new ServerSetup { Configuration = configuration });
        leader.AnswerAppends(2).Receive(4, new ReadIndexRequest(new Term(1), 42));
        Assert.Empty(leader.SentOf<ReadIndexResponse>());

        leader.AnswerHeartbeats(2);
        Assert.Single(leader.SentOf<ReadIndexResponse>(4));
    }

    [Fact]
    public void A_follower_refuses_read_index_requests()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(3, new ReadIndexRequest(new Term(3), 42)).Receive(3, new ReadIndexRequest(new Term(2), 43));

        Assert.All(follower.SentOf<ReadIndexResponse>(), answer => Assert.False(answer.Confirmed));
        Assert.Equal(2, follower.SentOf<ReadIndexResponse>().Count);
    }

    [Fact]
    public void A_deposed_leader_confirms_no_pending_read()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Read();
        var round = leader.SentOf<HeartbeatRequest>(2)[^1].Round;
        leader.Receive(3, new HeartbeatRequest(new Term(2), LogIndex.Zero, 1, StateHashMark.None));
        leader.Receive(
            2,
            new HeartbeatResponse(
                new Term(1), round, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime));

        Assert.Empty(leader.Reads);
    }

    [Fact]
    public void A_pending_read_is_resent_to_the_new_leader()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Read();
        follower.Forget().Receive(3, new HeartbeatRequest(new Term(2), LogIndex.Zero, 1, StateHashMark.None));

        Assert.Equal(new ReadIndexRequest(new Term(2), 1), follower.SingleSent<ReadIndexRequest>(to: 3));
    }

    [Fact]
    public void A_server_confirms_its_pending_read_once_it_becomes_leader()
    {
        var server = new ServerUnderTest(1);
        server.Read();
        server.Elect().AnswerAppends(2).AnswerHeartbeats(2);

        Assert.Equal([new ConfirmedRead(1, new LogIndex(1))], server.Reads);
    }

    [Fact]
    public void An_answer_of_an_earlier_term_confirms_nothing()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Read();
        follower.Receive(2, new ReadIndexResponse(new Term(2), 1, new LogIndex(7), Confirmed: true));

        Assert.Empty(follower.Reads);
    }

    [Fact]
    public void A_request_that_may_have_been_lost_is_repeated()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Read();
        follower.Forget().Tick(ServerUnderTest.Options.HeartbeatTicks);

        Assert.NotNull(follower.SingleSent<ReadIndexRequest>(to: 2));
    }

    [Fact]
    public void A_duplicate_response_does_not_confirm_a_read_twice()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(1));
        follower.Read();
        var answer = new ReadIndexResponse(new Term(1), 1, new LogIndex(7), Confirmed: true);
        follower.Receive(2, answer).Receive(2, answer);

        Assert.Single(follower.Reads);
    }

    [Fact]
    public void An_unconfirmed_read_is_dropped_after_the_read_timeout()
    {
        var server = new ServerUnderTest(1, new ServerSetup { Options = ServerUnderTest.Options with { ReadTimeoutTicks = 5 } });
        server.Read();
        server.Tick(6).Elect().AnswerAppends(2).AnswerHeartbeats(2);

        Assert.Equal(RoleKind.Leader, server.Core.Role);
        Assert.Empty(server.Reads);
    }

    /// <summary>
    /// A restarted server numbers its reads from the start again. The leader's late answers must not confirm the new reads.
    /// </summary>
    [Fact]
    public void A_response_from_before_a_restart_confirms_no_later_read()
    {
        var before = CoreOf(seed: 1);
        before.RequestRead(1, lease: false);
        var asked = ReadIndexRequestOf(before);

        var after = CoreOf(seed: 2);
        after.RequestRead(1, lease: false);
        Assert.NotEqual(asked, ReadIndexRequestOf(after));
        after.Step(ServerUnderTest.Node(2), new ReadIndexResponse(new Term(1), asked, new LogIndex(7), Confirmed: true));
        Assert.Empty(after.TakeReady(0).Reads);

        static RaftCore CoreOf(int seed)
        {
            var core = new RaftCore(
                ServerUnderTest.Options,
                ServerUnderTest.Node(1),
                HardState.Initial,
                new RaftLog(EntryId.Zero, [], LogIndex.Zero),
                ServerUnderTest.Voters(1, 2, 3),
                new Random(seed),
                ServerUnderTest.PlainPolicy);
            core.Step(ServerUnderTest.Node(2), new HeartbeatRequest(new Term(1), LogIndex.Zero, 1, StateHashMark.None));
            return core;
        }

        static long ReadIndexRequestOf(RaftCore core) =>
            core.TakeReady(0).Messages.Select(outgoing => outgoing.Message).OfType<ReadIndexRequest>().Single().ReadId;
    }
}
