using System.Reflection;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Raft.Roles;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§3.3 terms, §3.4 leader election, and the rules for candidates in figure 3.1.</summary>
public sealed class ElectionTests
{
    private static readonly Term Three = new(3);
    private static readonly Term Four = new(4);

    /// <summary>§3.4: "When servers start up, they begin as followers."</summary>
    [Fact]
    public void A_server_starts_as_a_follower()
    {
        Assert.Equal(RoleKind.Follower, new ServerUnderTest(1).Core.Role);
        Assert.Equal(RoleKind.Follower, new ServerUnderTest(1, ServerSetup.InTerm(3, "1:a 3:b", votedFor: 1)).Core.Role);
    }

    /// <summary>
    /// Figure 3.1, followers: "If election timeout elapses without receiving AppendEntries RPC from current leader or granting vote to
    /// candidate: convert to candidate" (after pre-vote, §9.6).
    /// </summary>
    [Fact]
    public void A_follower_campaigns_after_an_election_timeout()
    {
        var server = new ServerUnderTest(1).Tick(ServerUnderTest.Options.ElectionTicks - 1);
        Assert.Empty(server.Sent);

        server.Tick();
        Assert.Equal(2, server.SentOf<PreVoteRequest>().Count);
    }

    [Theory]
    [InlineData("heartbeat")]
    [InlineData("append")]
    [InlineData("commit notice")]
    [InlineData("snapshot")]
    public void A_follower_with_a_live_leader_does_not_campaign(string what)
    {
        var server = new ServerUnderTest(1);
        for (var i = 0; i < 10; i++)
        {
            server.Tick(ServerUnderTest.Options.ElectionTicks - 1);
            RaftMessage message = what switch
            {
                "heartbeat" => new HeartbeatRequest(Three, LogIndex.Zero, i, StateHashMark.None),
                "append" => new AppendEntriesRequest(Three, EntryId.Zero, EntryBatch.Empty, LogIndex.Zero),
                "commit notice" => new CommitNotice(Three, LogIndex.Zero),
                _ => Snapshots.Chunk(3, "1:a 1:b 1:c 1:d", 0),
            };
            server.Receive(2, message);
        }

        Assert.Empty(server.SentOf<PreVoteRequest>());
    }

    /// <summary>Figure 3.1: granting a vote restarts the election timer.</summary>
    [Fact]
    public void Granting_a_vote_resets_the_election_timer()
    {
        var server = new ServerUnderTest(1).Tick(ServerUnderTest.Options.ElectionTicks - 1);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));
        server.Forget().Tick(ServerUnderTest.Options.ElectionTicks - 1);
        Assert.Empty(server.Sent);

        server.Tick();
        Assert.NotEmpty(server.Sent);
    }

    /// <summary>§3.4: time-outs "are chosen randomly from a fixed interval", so that split votes are rare and soon resolved.</summary>
    [Fact]
    public void Election_timeouts_are_spread_over_the_whole_interval()
    {
        var waits = new SortedSet<int>();
        for (var seed = 0; seed < 200; seed++)
        {
            var core = new RaftCore(
                ServerUnderTest.Options,
                ServerUnderTest.Node(1),
                HardState.Initial,
                new RaftLog(EntryId.Zero, [], LogIndex.Zero),
                ServerUnderTest.Voters(1, 2, 3),
                new Random(seed),
                ServerUnderTest.PlainPolicy);
            var ticks = 0;
            while (core.Role == RoleKind.Follower)
            {
                core.Tick();
                ticks++;
            }

            waits.Add(ticks);
        }

        var shortest = ServerUnderTest.Options.ElectionTicks;
        Assert.Equal(Enumerable.Range(shortest, shortest), waits);
    }

    /// <summary>
    /// Figure 3.1, candidates: "Increment currentTerm; vote for self; reset election timer; send RequestVote RPCs to all other servers".
    /// </summary>
    [Fact]
    public void A_candidate_votes_for_itself_and_requests_votes_in_a_new_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3, "1:a 3:b")).Campaign();

        Assert.Equal(new HardState(Four, server.Id), server.Core.HardState);
        var request = new VoteRequest(Four, new EntryId(new LogIndex(2), Three), LeadershipTransfer: false);
        Assert.Equal(request, server.SingleSent<VoteRequest>(to: 2));
        Assert.Equal(request, server.SingleSent<VoteRequest>(to: 3));
    }

    /// <summary>§3.4, figure 3.1: term and vote are on stable storage before anyone is asked.</summary>
    [Fact]
    public void A_candidate_requests_votes_only_after_its_own_vote_is_durable()
    {
        var server = new ServerUnderTest(1) { HoldsWrites = true };
        server.Campaign();
        Assert.Empty(server.SentOf<VoteRequest>());

        server.Persist();
        Assert.Equal(2, server.SentOf<VoteRequest>().Count);
    }

    [Fact]
    public void A_candidate_with_a_slow_disk_gives_the_voters_a_whole_election_timeout()
    {
        var server = new ServerUnderTest(1) { HoldsWrites = true };
        server.Campaign().Tick(2 * ServerUnderTest.Options.ElectionTicks);

        server.Persist().Tick(ServerUnderTest.Options.ElectionTicks - 1).Receive(2, new VoteResponse(server.Term, Granted: true));

        Assert.True(server.Driver.IsLeader);
    }

    /// <summary>With the default settings, so many ticks take 621 days.</summary>
    [Fact]
    public void A_follower_that_could_not_campaign_for_more_than_2_to_the_31_ticks_campaigns_as_soon_as_it_can()
    {
        var core = new ServerUnderTest(1).Core;
        core.SetCanPersist(false);

        // Running the ticks would take twenty seconds.
        const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
        var follower = typeof(RaftCore).GetField("role", Private)!.GetValue(core);
        typeof(FollowerRole).GetField("ticksSinceContact", Private)!.SetValue(follower, int.MaxValue);
        core.Tick();

        core.SetCanPersist(true);
        core.Tick();

        Assert.Equal(RoleKind.PreCandidate, core.Role);
    }

    /// <summary>Figure 3.1: "If votes received from majority of servers: become leader".</summary>
    [Fact]
    public void A_candidate_with_the_votes_of_a_majority_leads()
    {
        var server = new ServerUnderTest(1).Campaign();
        server.Receive(2, new VoteResponse(server.Term, Granted: true));

        Assert.Equal(RoleKind.Leader, server.Core.Role);
        Assert.Equal(server.Id, server.Core.Leader);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(4, 2)]
    [InlineData(5, 2)]
    [InlineData(6, 3)]
    [InlineData(7, 3)]
    public void A_majority_is_more_than_half(int servers, int votesOfOthersNeeded)
    {
        var server = new ServerUnderTest(1, new ServerSetup { Configuration = ServerUnderTest.Voters([.. Enumerable.Range(1, servers)]) });
        if (votesOfOthersNeeded == 0)
        {
            server.Tick(ServerUnderTest.Options.ElectionTicks);
        }
        else
        {
            server.Campaign();
        }

        for (var voter = 2; voter < 2 + votesOfOthersNeeded; voter++)
        {
            Assert.Equal(RoleKind.Candidate, server.Core.Role);
            server.Receive(voter, new VoteResponse(server.Term, Granted: true));
        }

        Assert.Equal(RoleKind.Leader, server.Core.Role);
    }

    [Fact]
    public void The_same_vote_twice_counts_once()
    {
        var server = new ServerUnderTest(1, new ServerSetup { Configuration = ServerUnderTest.Voters(1, 2, 3, 4, 5) }).Campaign();
        server.Receive(2, new VoteResponse(server.Term, Granted: true)).Receive(2, new VoteResponse(server.Term, Granted: true));

        Assert.Equal(RoleKind.Candidate, server.Core.Role);
    }

    [Fact]
    public void A_candidate_ignores_a_vote_from_outside_the_cluster()
    {
        var server = new ServerUnderTest(1).Campaign();
        server.Receive(9, new VoteResponse(server.Term, Granted: true));

        Assert.Equal(RoleKind.Candidate, server.Core.Role);
    }

    [Fact]
    public void A_candidate_rejected_by_a_majority_becomes_a_follower()
    {
        var server = new ServerUnderTest(1).Campaign();
        server.Receive(2, new VoteResponse(server.Term, Granted: false)).Receive(3, new VoteResponse(server.Term, Granted: false));

        Assert.Equal(RoleKind.Follower, server.Core.Role);
    }

    /// <summary>A single server's own vote is its majority, once it is durable.</summary>
    [Fact]
    public void A_single_server_leads_as_soon_as_its_vote_is_durable()
    {
        var server = new ServerUnderTest(1, new ServerSetup { Configuration = ServerUnderTest.Voters(1) }) { HoldsWrites = true };
        server.Tick(ServerUnderTest.Options.ElectionTicks);
        Assert.Equal(RoleKind.Candidate, server.Core.Role);

        server.Persist();
        Assert.Equal(RoleKind.Leader, server.Core.Role);
    }

    /// <summary>§3.4: "each server will vote for at most one candidate in a given term, on a first-come-first-served basis".</summary>
    [Fact]
    public void A_server_votes_for_one_candidate_in_a_term()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));
        server.Receive(3, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));

        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
        Assert.False(server.SingleSent<VoteResponse>(to: 3).Granted);
    }

    [Fact]
    public void A_server_grants_a_repeated_vote_request_from_the_same_candidate()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false)).Forget();
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));

        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
    }

    [Fact]
    public void A_server_may_vote_again_in_a_higher_term()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false)).Forget();
        server.Receive(3, new VoteRequest(Four, EntryId.Zero, LeadershipTransfer: false));

        Assert.True(server.SingleSent<VoteResponse>(to: 3).Granted);
    }

    /// <summary>Figure 3.1: "Persistent state … updated on stable storage before responding to RPCs".</summary>
    [Fact]
    public void A_vote_is_sent_only_once_it_is_durable()
    {
        var server = new ServerUnderTest(1) { HoldsWrites = true };
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));
        Assert.Empty(server.Sent);

        server.Persist();
        Assert.True(server.SingleSent<VoteResponse>(to: 2).Granted);
        Assert.Equal(new HardState(Three, ServerUnderTest.Node(2)), server.Disk.HardState);
    }

    /// <summary>§3.4, §3.8: term and vote survive a restart, else a server could vote twice in a term.</summary>
    [Fact]
    public void A_restarted_server_remembers_its_term_and_vote()
    {
        var server = new ServerUnderTest(1);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false)).Restart();
        Assert.Equal(Three, server.Term);

        server.Tick(ServerUnderTest.Options.ElectionTicks - 1).Tick().Forget();
        server.Receive(3, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));
        Assert.False(server.SingleSent<VoteResponse>(to: 3).Granted);
    }

    [Fact]
    public void A_restart_forgets_an_unpersisted_vote()
    {
        var server = new ServerUnderTest(1) { HoldsWrites = true };
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false)).Restart();
        Assert.Equal(Term.Zero, server.Term);

        server.Receive(3, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false)).Persist();
        Assert.True(server.SingleSent<VoteResponse>(to: 3).Granted);
    }

    /// <summary>Figure 3.1, RequestVote step 1: "Reply false if term &lt; currentTerm".</summary>
    [Fact]
    public void The_rejection_of_a_stale_vote_request_carries_the_current_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(4)).Tick(ServerUnderTest.Options.ElectionTicks - 1);
        server.Receive(2, new VoteRequest(Three, EntryId.Zero, LeadershipTransfer: false));

        Assert.Equal(new VoteResponse(Four, Granted: false), server.SingleSent<VoteResponse>(to: 2));
    }

    /// <summary>
    /// §3.3: "If one server's current term is smaller than the other's, then it updates its current term to the larger value."
    /// </summary>
    [Theory]
    [InlineData("vote response")]
    [InlineData("append accepted")]
    [InlineData("heartbeat response")]
    [InlineData("refused pre-vote")]
    [InlineData("heartbeat")]
    public void A_leader_becomes_a_follower_when_it_sees_a_higher_term(string what)
    {
        var leader = Clusters.LeaderOfThree();
        RaftMessage message = what switch
        {
            "vote response" => new VoteResponse(Three, Granted: false),
            "append accepted" => new AppendEntriesAccepted(Three, new LogIndex(1)),
            "heartbeat response" =>
                new HeartbeatResponse(Three, 0, LogIndex.Zero, StateHashMark.None, CanPersist: true, ServerUnderTest.Options.LeaseTime),
            "refused pre-vote" => new PreVoteResponse(Three, Granted: false),
            _ => new HeartbeatRequest(Three, LogIndex.Zero, 1, StateHashMark.None),
        };
        leader.Receive(2, message);

        Assert.Equal((RoleKind.Follower, Three), (leader.Core.Role, leader.Term));
        Assert.Equal(what == "heartbeat" ? ServerUnderTest.Node(2) : NodeId.None, leader.Core.Leader);
    }

    /// <summary>
    /// §3.3: "If a server receives a request with a stale term number, it rejects the request", and the sender learns of the later term.
    /// </summary>
    [Theory]
    [InlineData("append")]
    [InlineData("heartbeat")]
    [InlineData("snapshot")]
    public void A_server_answers_a_stale_leader_with_the_current_term(string what)
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(4, "1:a"));
        RaftMessage message = what switch
        {
            "append" => new AppendEntriesRequest(Three, EntryId.Zero, new EntryBatch(ServerUnderTest.EntriesOf("3:x")), LogIndex.Zero),
            "heartbeat" => new HeartbeatRequest(Three, LogIndex.Zero, 7, StateHashMark.None),
            _ => Snapshots.Chunk(3, "1:a 1:b 1:c", 0),
        };
        server.Receive(2, message);

        Assert.Equal(Four, Assert.Single(server.Sent).Message.Term);
        Assert.Equal("1:a", server.LogText);
        Assert.Equal(NodeId.None, server.Core.Leader);
    }

    /// <summary>
    /// §3.4: a candidate that hears from "another server claiming to be leader" of its term "recognizes the leader as legitimate and
    /// returns to follower state".
    /// </summary>
    [Fact]
    public void A_candidate_follows_a_leader_of_the_same_term()
    {
        var server = new ServerUnderTest(1).Campaign();
        server.Receive(2, new HeartbeatRequest(server.Term, LogIndex.Zero, 1, StateHashMark.None));

        Assert.Equal((RoleKind.Follower, ServerUnderTest.Node(2)), (server.Core.Role, server.Core.Leader));
    }

    [Fact]
    public void A_candidate_ignores_a_leader_of_an_earlier_term()
    {
        var server = new ServerUnderTest(1, ServerSetup.InTerm(3)).Campaign();
        server.Receive(2, new HeartbeatRequest(Three, LogIndex.Zero, 1, StateHashMark.None));

        Assert.Equal(RoleKind.Candidate, server.Core.Role);
    }

    /// <summary>§3.4: after a split vote "each candidate will time out and start a new election".</summary>
    [Fact]
    public void After_a_split_vote_a_candidate_campaigns_for_a_higher_term()
    {
        var server = new ServerUnderTest(1, new ServerSetup { Configuration = ServerUnderTest.Voters(1, 2, 3, 4) }).Campaign();
        server.Receive(2, new VoteResponse(server.Term, Granted: true)).Receive(3, new VoteResponse(server.Term, Granted: false)).Forget();
        server.Tick(2 * ServerUnderTest.Options.ElectionTicks);

        Assert.NotEmpty(server.SentOf<PreVoteRequest>());
        Assert.Equal(new Term(2), server.SentOf<PreVoteRequest>()[0].Term);
    }

    /// <summary>§3.4: a new leader "sends heartbeat messages to all of the other servers to establish its authority".</summary>
    [Fact]
    public void A_new_leader_sends_heartbeats_at_once_and_then_periodically()
    {
        var leader = Clusters.NewLeaderOfThree();
        Assert.NotNull(leader.SingleSent<HeartbeatRequest>(to: 2));

        leader.Forget().Tick(ServerUnderTest.Options.HeartbeatTicks);
        Assert.NotNull(leader.SingleSent<HeartbeatRequest>(to: 2));
        Assert.NotNull(leader.SingleSent<HeartbeatRequest>(to: 3));
    }

    [Fact]
    public void Votes_that_come_after_the_election_change_nothing()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(3, new VoteResponse(leader.Term, Granted: false)).Receive(2, new VoteResponse(leader.Term, Granted: false));

        Assert.Equal(RoleKind.Leader, leader.Core.Role);
    }

    /// <summary>Two leaders in one term mean that some server has forgotten its vote, but not which server.</summary>
    [Fact]
    public void A_second_leader_in_the_same_term_is_ignored()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Receive(2, new HeartbeatRequest(leader.Term, LogIndex.Zero, 1, StateHashMark.None));
        Assert.Equal((RoleKind.Leader, 1, 0), (leader.Core.Role, leader.Core.Contradictions, leader.Sent.Count));

        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Receive(3, new HeartbeatRequest(Three, LogIndex.Zero, 1, StateHashMark.None));
        Assert.Equal((ServerUnderTest.Node(2), 1, 0), (follower.Core.Leader, follower.Core.Contradictions, follower.Sent.Count));
    }

    [Fact]
    public void A_server_that_cannot_campaign_still_forgets_a_silent_leader()
    {
        var follower = Clusters.FollowerOf2(ServerSetup.InTerm(3));
        follower.Do(driver => driver.OnJournalStalled()).Tick(2 * ServerUnderTest.Options.ElectionTicks).Propose("a");

        Assert.Equal(NodeId.None, follower.Core.Leader);
        Assert.Equal([("a", ProposalRefusal.NotLeader)], follower.Refused);
    }

    /// <summary>§4.2.1: learners do not vote and do not start elections.</summary>
    [Fact]
    public void A_learner_never_campaigns_and_its_vote_does_not_count()
    {
        var members = Enumerable.Range(1, 3)
            .Select(number => new Keva.Raft.Membership.RaftMember(ServerUnderTest.Node(number), "", "", "")).ToArray();
        var configuration = Keva.Raft.Membership.ClusterConfiguration.Create(
            members, [members[1].Id, members[2].Id], learners: [members[0].Id]);
        var learner = new ServerUnderTest(1, new ServerSetup { Configuration = configuration }).Tick(100);
        Assert.Empty(learner.Sent);

        var voter = new ServerUnderTest(2, new ServerSetup { Configuration = configuration });
        voter.Campaign();
        voter.Receive(1, new VoteResponse(voter.Term, Granted: true));
        Assert.Equal(RoleKind.Candidate, voter.Core.Role);
        Assert.Empty(voter.SentOf<VoteRequest>(to: 1));
    }
}
