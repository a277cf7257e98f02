using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§3.5, §3.6.2: when an entry is committed, and who learns of it.</summary>
public sealed class CommitmentTests
{
    /// <summary>
    /// §3.5: "A log entry is committed once the leader that created the entry has replicated it on a majority of the servers".
    /// </summary>
    [Fact]
    public void An_entry_on_a_majority_is_committed_and_applied()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a");
        Assert.Equal(new LogIndex(1), leader.Log.CommitIndex);

        leader.Receive(2, new AppendEntriesAccepted(new Term(1), new LogIndex(2)));
        Assert.Equal(new LogIndex(2), leader.Log.CommitIndex);
        Assert.Equal("1:- 1:a", leader.AppliedText);
    }

    [Fact]
    public void A_commit_needs_three_of_five_servers()
    {
        var leader = Clusters.NewLeaderOfThree(new ServerSetup { Configuration = ServerUnderTest.Voters(1, 2, 3, 4, 5) });
        leader.AnswerAppends(4);
        Assert.Equal(LogIndex.Zero, leader.Log.CommitIndex);

        leader.AnswerAppends(5);
        Assert.Equal(new LogIndex(1), leader.Log.CommitIndex);
    }

    /// <summary>
    /// §10.2.1: the leader's copy counts once it is on the leader's disk. The followers' copies may form a majority earlier.
    /// </summary>
    [Fact]
    public void A_leader_counts_its_own_copy_of_an_entry_only_once_that_copy_is_durable()
    {
        var leader = Clusters.LeaderOfThree();
        leader.HoldsWrites = true;
        leader.Propose("a").Receive(2, new AppendEntriesAccepted(new Term(1), new LogIndex(2)));
        Assert.Equal(new LogIndex(1), leader.Log.CommitIndex);

        leader.Persist();
        Assert.Equal(new LogIndex(2), leader.Log.CommitIndex);
    }

    [Fact]
    public void Followers_can_commit_an_entry_before_the_leader_has_persisted_it()
    {
        var leader = Clusters.LeaderOfThree();
        leader.HoldsWrites = true;
        leader.Propose("a");
        leader.Receive(2, new AppendEntriesAccepted(new Term(1), new LogIndex(2)));
        leader.Receive(3, new AppendEntriesAccepted(new Term(1), new LogIndex(2)));

        Assert.Equal(new LogIndex(2), leader.Log.CommitIndex);
    }

    /// <summary>
    /// While its disk works, a server applies only locally durable entries, so a checkpoint never runs ahead of the journal.
    /// </summary>
    [Fact]
    public void A_server_persists_an_entry_before_applying_it_unless_the_disk_is_full()
    {
        var leader = Clusters.LeaderOfThree();
        leader.HoldsWrites = true;
        leader.Propose("a").AnswerAppends(2).AnswerAppends(3);
        Assert.Equal("1:-", leader.AppliedText);

        leader.Do(driver => driver.OnJournalStalled());
        Assert.Equal("1:- 1:a", leader.AppliedText);
    }

    /// <summary>
    /// §3.6.2, figure 3.7: "Raft never commits log entries from previous terms by counting replicas." Server 1 leads term 4
    /// with entry 2 of term 2 on a majority; that entry may still be overwritten, as in (d).
    /// </summary>
    [Fact]
    public void An_entry_of_an_earlier_term_is_not_committed_by_counting_replicas()
    {
        var leader = Clusters.NewLeaderOfThree(ServerSetup.InTerm(3, "1:a 2:b"));
        Assert.Equal(new Term(4), leader.Term);
        leader.Receive(2, new AppendEntriesAccepted(new Term(4), new LogIndex(2)));
        leader.Receive(3, new AppendEntriesAccepted(new Term(4), new LogIndex(2)));

        Assert.Equal(LogIndex.Zero, leader.Log.CommitIndex);
    }

    /// <summary>
    /// Figure 3.7 (e): once an entry of the leader's own term is on a majority, "all prior entries are committed indirectly".
    /// </summary>
    [Fact]
    public void Committing_an_entry_of_the_current_term_commits_all_earlier_entries()
    {
        var leader = Clusters.NewLeaderOfThree(ServerSetup.InTerm(3, "1:a 2:b"));
        leader.Receive(2, new AppendEntriesAccepted(new Term(4), new LogIndex(3)));

        Assert.Equal(new LogIndex(3), leader.Log.CommitIndex);
        Assert.Equal("1:a 2:b 4:-", leader.AppliedText);
    }

    /// <summary>§6.4: a new leader appends an entry at once, so that it can commit earlier entries without waiting for a client.</summary>
    [Fact]
    public void A_new_leader_appends_an_entry_of_its_term()
    {
        Assert.Equal("1:a 4:-", Clusters.NewLeaderOfThree(ServerSetup.InTerm(3, "1:a")).LogText);
    }

    /// <summary>
    /// §3.5: "The leader keeps track of the highest index it knows to be committed, and it includes that index in future AppendEntries RPCs
    /// (including heartbeats)".
    /// </summary>
    [Fact]
    public void A_leader_sends_a_new_commit_index_by_the_next_tick_and_repeats_it_in_later_messages()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").AnswerAppends(2);
        Assert.Empty(leader.SentOf<CommitNotice>(to: 2));
        Assert.Equal(1, leader.Core.TicksUntilDue);
        leader.Tick(1);
        Assert.Equal(new LogIndex(2), leader.SingleSent<CommitNotice>(to: 2).CommitIndex);

        leader.Forget().Tick(ServerUnderTest.Options.HeartbeatTicks).Propose("b");
        Assert.Equal(new LogIndex(2), leader.SingleSent<HeartbeatRequest>(to: 2).CommitIndex);
        Assert.Equal(new LogIndex(2), leader.SingleSent<AppendEntriesRequest>(to: 2).CommitIndex);
    }

    [Fact]
    public void A_leader_sends_a_commit_notice_at_once_to_a_follower_with_waiting_clients()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a");
        leader.Core.TellOfCommit(new NodeId(2));
        leader.AnswerAppends(2);

        Assert.Equal(new LogIndex(2), leader.SingleSent<CommitNotice>(to: 2).CommitIndex);
        Assert.Empty(leader.SentOf<CommitNotice>(to: 3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_sends_a_commit_notice_at_once_to_a_follower_that_asks_for_it(bool isCommittedAlready)
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a");
        if (isCommittedAlready)
        {
            leader.AnswerAppends(3);
        }

        leader.Receive(2, new AppendEntriesAccepted(leader.Core.Term, new LogIndex(2)) { AwaitsCommit = true });

        Assert.Equal(new LogIndex(2), leader.SingleSent<CommitNotice>(to: 2).CommitIndex);
        Assert.Empty(leader.SentOf<CommitNotice>(to: 3));
    }

    /// <summary>A heartbeat must not make a follower commit what it does not share with the leader.</summary>
    [Fact]
    public void The_commit_index_sent_to_a_follower_never_exceeds_its_match_index()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").AnswerAppends(2).Forget().Tick(ServerUnderTest.Options.HeartbeatTicks);

        Assert.Equal(new LogIndex(2), leader.SingleSent<HeartbeatRequest>(to: 2).CommitIndex);
        Assert.Equal(new LogIndex(1), leader.SingleSent<HeartbeatRequest>(to: 3).CommitIndex);
        Assert.Empty(leader.SentOf<CommitNotice>(to: 3));
    }

    /// <summary>The follower may have restarted. It is ready once it has applied up to the first commit index that it hears.</summary>
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_follower_that_was_unreachable_gets_the_full_commit_index_or_zero(bool hasMissedEntries, long expected)
    {
        var leader = Clusters.LeaderOfThree();
        leader.Do(driver => driver.OnPeerUnreachable(new NodeId(3)));
        if (hasMissedEntries)
        {
            leader.Propose("a").AnswerAppends(2);
        }

        leader.Forget().Tick(ServerUnderTest.Options.HeartbeatTicks);

        Assert.Equal(new LogIndex(expected), leader.SingleSent<HeartbeatRequest>(to: 3).CommitIndex);
        Assert.Empty(leader.SentOf<CommitNotice>(to: 3));
    }

    [Fact]
    public void A_new_leader_sends_no_commit_index_before_it_knows_the_match_index()
    {
        var leader = new ServerUnderTest(1, ServerSetup.InTerm(3, "1:a 1:b"));
        leader.Receive(2, new HeartbeatRequest(new Term(3), new LogIndex(2), 1, StateHashMark.None)).Elect();

        Assert.Equal(new LogIndex(2), leader.Log.CommitIndex);
        Assert.Equal(LogIndex.Zero, leader.SingleSent<HeartbeatRequest>(to: 3).CommitIndex);
    }

    /// <summary>Figure 3.1, AppendEntries step 5: "set commitIndex = min(leaderCommit, index of last new entry)".</summary>
    [Theory]
    [InlineData(0, "3:a", 5, 1)]
    [InlineData(0, "3:a 3:b", 1, 1)]
    [InlineData(0, "3:a 3:b", 2, 2)]
    public void A_follower_commits_no_further_than_the_last_entry_of_the_message(
        long previous, string entries, long leaderCommit, long commit)
    {
        var follower = new ServerUnderTest(1, ServerSetup.InTerm(3, "3:a 3:b"));
        follower.Receive(2, new AppendEntriesRequest(
            new Term(3),
            new EntryId(new LogIndex(previous), Term.Zero),
            new EntryBatch(ServerUnderTest.EntriesOf(entries)),
            new LogIndex(leaderCommit)));

        Assert.Equal(new LogIndex(commit), follower.Log.CommitIndex);
    }

    [Fact]
    public void A_probe_commits_no_entry_beyond_the_matched_prefix()
    {
        // The follower's second entry is not the leader's: an empty message after the first must not commit it.
        var follower = new ServerUnderTest(1, ServerSetup.InTerm(3, "1:a 2:x"));
        follower.Receive(
            2, new AppendEntriesRequest(new Term(3), new EntryId(new LogIndex(1), new Term(1)), EntryBatch.Empty, new LogIndex(2)));

        Assert.Equal(new LogIndex(1), follower.Log.CommitIndex);
    }

    /// <summary>§3.5: followers apply committed entries "in log order".</summary>
    [Fact]
    public void A_follower_applies_committed_entries_in_order()
    {
        var follower = new ServerUnderTest(1, ServerSetup.InTerm(3, "1:a 2:b 3:c"));
        follower.Receive(
            2, new AppendEntriesRequest(new Term(3), new EntryId(new LogIndex(3), new Term(3)), EntryBatch.Empty, new LogIndex(2)));
        Assert.Equal("1:a 2:b", follower.AppliedText);

        follower.Receive(2, new CommitNotice(new Term(3), new LogIndex(3)));
        Assert.Equal("1:a 2:b 3:c", follower.AppliedText);
    }

    [Fact]
    public void A_delayed_message_does_not_lower_the_commit_index()
    {
        var follower = new ServerUnderTest(1, ServerSetup.InTerm(3, "3:a 3:b"));
        follower.Receive(2, new CommitNotice(new Term(3), new LogIndex(2))).Receive(2, new CommitNotice(new Term(3), new LogIndex(1)));

        Assert.Equal(new LogIndex(2), follower.Log.CommitIndex);
    }

    [Fact]
    public void A_delayed_response_does_not_lower_the_match_index()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").Receive(2, new AppendEntriesAccepted(new Term(1), new LogIndex(2)));
        leader.Receive(2, new AppendEntriesAccepted(new Term(1), new LogIndex(1)));
        leader.Receive(2, new AppendEntriesRejected(new Term(1), new LogIndex(1), EntryId.Zero, LogIndex.Zero));

        Assert.Equal(new LogIndex(2), leader.Core.Followers.First().MatchIndex);
    }

    [Fact]
    public void An_answer_of_an_earlier_term_does_not_count()
    {
        var leader = Clusters.NewLeaderOfThree(ServerSetup.InTerm(3, "1:a"));
        leader.Receive(2, new AppendEntriesAccepted(new Term(3), new LogIndex(2)));

        Assert.Equal(LogIndex.Zero, leader.Log.CommitIndex);
    }

    /// <summary>The state machine may be slow: only so many bytes are handed to it at a time.</summary>
    [Fact]
    public void Committed_entries_wait_in_the_log_while_the_apply_backlog_is_full()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxUnappliedBytes = 20 });
        leader.Machine.HoldsApplying = true;
        leader.Propose("a").AnswerAppends(2).Propose("b").AnswerAppends(2).Propose("c").AnswerAppends(2);
        Assert.Equal(new LogIndex(4), leader.Log.CommitIndex);
        Assert.True(leader.Log.AppliedIndex < new LogIndex(4));

        leader.Machine.HoldsApplying = false;
        leader.Settle();
        Assert.Equal("1:- 1:a 1:b 1:c", leader.AppliedText);
    }

    /// <summary>§4.2.1: learners get the log, and their copies do not count.</summary>
    [Fact]
    public void A_learner_does_not_count_towards_the_commit_quorum()
    {
        var members = Enumerable.Range(1, 4)
            .Select(number => new Keva.Raft.Membership.RaftMember(ServerUnderTest.Node(number), "", "", "")).ToArray();
        var configuration = Keva.Raft.Membership.ClusterConfiguration.Create(
            members, members[..3].Select(member => member.Id), learners: [members[3].Id]);
        var leader = new ServerUnderTest(1, new ServerSetup { Configuration = configuration }).Campaign();
        leader.Receive(2, new VoteResponse(leader.Term, Granted: true)).AnswerAppends(4);
        Assert.NotEmpty(leader.SentOf<AppendEntriesRequest>(to: 4));
        Assert.Equal(LogIndex.Zero, leader.Log.CommitIndex);

        leader.AnswerAppends(3);
        Assert.Equal(new LogIndex(1), leader.Log.CommitIndex);
    }
}
