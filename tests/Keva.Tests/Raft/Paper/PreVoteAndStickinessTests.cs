using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§9.6 pre-vote, §4.2.3 disruptive servers, and §6.2: a leader that is cut off steps down.</summary>
public sealed class PreVoteAndStickinessTests
{
    private static readonly Term Three = new(3);
    private static readonly Term Four = new(4);

    /// <summary>
    /// §9.6: a candidate only increments its term "if it first learns from a majority of the cluster that they would be willing to grant
    /// the candidate their votes".
    /// </summary>
    [Fact]
    public void A_server_requests_pre_votes_before_it_raises_its_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3, "1:a"));
        server.Tick(ServerUnderTest.Options.ElectionTicks);

        Assert.Equal((RoleKind.PreCandidate, Three), (server.Core.Role, server.Term));
        Assert.Equal(new PreVoteRequest(Four, new EntryId(new LogIndex(1), new Term(1))), server.SingleSent<PreVoteRequest>(to: 2));
        Assert.Empty(server.SentOf<VoteRequest>());
    }

    [Fact]
    public void A_pre_candidate_without_a_majority_retries_in_the_same_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(100);

        Assert.Equal(Three, server.Term);
        Assert.True(server.SentOf<PreVoteRequest>(to: 2).Count > 3);
    }

    [Fact]
    public void A_majority_of_pre_votes_starts_an_election()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new PreVoteResponse(Four, Granted: true));

        Assert.Equal((RoleKind.Candidate, Four), (server.Core.Role, server.Term));
    }

    [Fact]
    public void A_pre_vote_for_an_earlier_term_is_ignored()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new PreVoteResponse(Three, Granted: true));

        Assert.Equal(RoleKind.PreCandidate, server.Core.Role);
    }

    [Fact]
    public void A_pre_candidate_adopts_the_higher_term_of_a_rejection()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new PreVoteResponse(new Term(9), Granted: false));

        Assert.Equal((RoleKind.Follower, new Term(9)), (server.Core.Role, server.Term));
    }

    [Fact]
    public void A_pre_vote_request_changes_neither_term_nor_vote()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(ServerUnderTest.Options.ElectionTicks - 1);
        server.Receive(2, new PreVoteRequest(new Term(8), EntryId.Zero));

        Assert.Equal(new HardState(Three, NodeId.None), server.Core.HardState);
    }

    [Fact]
    public void A_server_may_grant_pre_votes_to_several_candidates()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, new PreVoteRequest(Four, EntryId.Zero)).Receive(3, new PreVoteRequest(Four, EntryId.Zero));

        Assert.All(server.SentOf<PreVoteResponse>(), answer => Assert.True(answer.Granted));
        Assert.Equal(2, server.SentOf<PreVoteResponse>().Count);
    }

    /// <summary>§9.6: with pre-vote a server that was cut off comes back without deposing anyone.</summary>
    [Fact]
    public void A_follower_with_a_live_leader_rejects_pre_votes()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(3, new PreVoteRequest(Four, new EntryId(new LogIndex(9), Three)));

        Assert.Equal(new PreVoteResponse(Three, Granted: false), follower.SingleSent<PreVoteResponse>(to: 3));
    }

    /// <summary>
    /// §4.2.3: "if a server receives a RequestVote request within the minimum election timeout of hearing from a current leader, it does
    /// not update its term or grant its vote".
    /// </summary>
    [Fact]
    public void A_server_that_hears_from_a_leader_ignores_candidates()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(3, new VoteRequest(Four, new EntryId(new LogIndex(9), Three), LeadershipTransfer: false));

        Assert.Equal(Three, follower.Term);
        Assert.Empty(follower.Sent);
    }

    [Fact]
    public void A_follower_grants_votes_after_an_election_timeout_without_a_leader()
    {
        var follower = Clusters.FollowerOf2(new ServerSetup { HardState = new HardState(Three, NodeId.None), ElectionDelay = 9 });
        follower.Tick(ServerUnderTest.Options.ElectionTicks);
        follower.Receive(3, new VoteRequest(Four, EntryId.Zero, LeadershipTransfer: false));

        Assert.True(follower.SingleSent<VoteResponse>(to: 3).Granted);
    }

    [Fact]
    public void A_leader_that_has_its_quorum_ignores_candidates()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(3, new VoteRequest(Four, new EntryId(new LogIndex(9), new Term(1)), LeadershipTransfer: false));
        leader.Receive(3, new PreVoteRequest(Four, new EntryId(new LogIndex(9), new Term(1))));

        Assert.Equal((RoleKind.Leader, new Term(1)), (leader.Core.Role, leader.Term));
        Assert.False(leader.SingleSent<PreVoteResponse>(to: 3).Granted);
    }

    /// <summary>
    /// A server with a later term that wins no election must not be shut out for ever. Its answer raises the leader's term.
    /// </summary>
    [Fact]
    public void A_heartbeat_response_with_a_higher_term_deposes_the_leader()
    {
        var stranded = new ServerUnderTest(3, ServerSetup.InTerm(7));
        var leader = Clusters.LeaderOfThree();
        leader.Tick(ServerUnderTest.Options.HeartbeatTicks);
        stranded.Receive(1, leader.SingleSent<HeartbeatRequest>(to: 3));
        leader.Receive(3, Assert.Single(stranded.Sent).Message);

        Assert.Equal((RoleKind.Follower, new Term(7)), (leader.Core.Role, leader.Term));
    }

    /// <summary>
    /// §6.2: "a leader in Raft steps down if an election timeout elapses without a successful round of heartbeats to a majority of its
    /// cluster".
    /// </summary>
    [Fact]
    public void A_leader_that_hears_from_no_quorum_steps_down()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Tick(2 * ServerUnderTest.Options.ElectionTicks);

        Assert.Equal(RoleKind.Follower, leader.Core.Role);
        Assert.Equal(NodeId.None, leader.Core.Leader);
    }

    [Fact]
    public void A_leader_that_hears_from_a_quorum_stays_leader()
    {
        var leader = Clusters.LeaderOfThree();
        for (var i = 0; i < 10; i++)
        {
            leader.Tick(ServerUnderTest.Options.ElectionTicks - 1).AnswerHeartbeats(3);
        }

        Assert.Equal(RoleKind.Leader, leader.Core.Role);
    }

    [Fact]
    public void Learners_do_not_count_in_the_quorum_check()
    {
        var members = Enumerable.Range(1, 4)
            .Select(number => new Keva.Raft.Membership.RaftMember(ServerUnderTest.Node(number), "", "", "")).ToArray();
        var configuration = Keva.Raft.Membership.ClusterConfiguration.Create(
            members, members[..3].Select(member => member.Id), learners: [members[3].Id]);
        var leader = new ServerUnderTest(1, new ServerSetup { Configuration = configuration }).Campaign();
        leader.Receive(2, new VoteResponse(leader.Term, Granted: true));
        for (var i = 0; i < 30; i++)
        {
            leader.Tick().AnswerHeartbeats(4);
        }

        Assert.NotEqual(RoleKind.Leader, leader.Core.Role);
    }

    [Fact]
    public void A_pre_candidate_still_votes_for_a_candidate_of_its_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));

        Assert.Equal(RoleKind.Follower, server.Core.Role);
        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
    }

    [Fact]
    public void A_pre_candidate_that_hears_from_the_leader_follows_it()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Tick(ServerUnderTest.Options.ElectionTicks);
        server.Receive(2, new HeartbeatRequest(Three, LogIndex.Zero, 1, StateHashMark.None));

        Assert.Equal((RoleKind.Follower, ServerUnderTest.Node(2)), (server.Core.Role, server.Core.Leader));
    }

    /// <summary>A cluster that was just formed need not wait.</summary>
    [Fact]
    public void Campaign_starts_a_pre_vote_at_once_unless_a_leader_is_known()
    {
        var server = new ServerUnderTest(1).Do(driver => driver.Core.Campaign());
        Assert.Equal(RoleKind.PreCandidate, server.Core.Role);

        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3)).Do(driver => driver.Core.Campaign());
        Assert.Equal(RoleKind.Follower, follower.Core.Role);
    }
}
