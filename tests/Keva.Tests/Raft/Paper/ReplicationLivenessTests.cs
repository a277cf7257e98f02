using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Raft.Progress;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>§3.5: "the leader retries AppendEntries RPCs indefinitely until all followers eventually store all log entries".</summary>
public sealed class ReplicationLivenessTests
{
    [Fact]
    public void A_heartbeat_response_recovers_from_a_full_window_of_lost_messages()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxInflightAppends = 2 });
        leader.Propose("a").Propose("b").Propose("c");
        Assert.Equal(2, leader.SentOf<AppendEntriesRequest>(to: 2).Count);

        // Both messages get lost, and the window is full.
        leader.Forget().AnswerHeartbeats(from: 2);
        var question = leader.SingleSent<AppendEntriesRequest>(to: 2);
        Assert.True(question.Entries.IsEmpty);
        Assert.Equal(new LogIndex(3), question.Previous.Index);

        leader.Forget().Receive(
            2, new AppendEntriesRejected(leader.Term, new LogIndex(3), new EntryId(new LogIndex(1), leader.Term), new LogIndex(1)));
        Assert.Equal("1:a", ServerUnderTest.TextOf(leader.SingleSent<AppendEntriesRequest>(to: 2).Entries.Entries.ToArray()[..1]));
    }

    [Fact]
    public void A_heartbeat_response_triggers_a_probe_for_a_lost_last_message()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").Forget().AnswerHeartbeats(from: 2);

        Assert.Equal(new LogIndex(2), leader.SingleSent<AppendEntriesRequest>(to: 2).Previous.Index);
    }

    [Fact]
    public void A_probe_that_was_lost_is_sent_again_after_the_next_heartbeat()
    {
        var leader = Clusters.NewLeaderOfThree();
        Assert.Single(leader.SentOf<AppendEntriesRequest>(to: 2));

        leader.Forget().Tick(2);
        Assert.Empty(leader.SentOf<AppendEntriesRequest>(to: 2));
        leader.AnswerHeartbeats(from: 2);
        Assert.Single(leader.SentOf<AppendEntriesRequest>(to: 2));
    }

    [Fact]
    public void Late_and_duplicated_answers_make_the_leader_resend_each_entry_only_once()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").Propose("b").Propose("c").Forget();
        var rejection = new AppendEntriesRejected(leader.Term, new LogIndex(3), leader.Log.IdAt(new LogIndex(1)), new LogIndex(1));

        foreach (var match in new[] { 1, 1, 1, 2, 2, 1, 2 })
        {
            leader.Receive(2, rejection).Receive(2, new AppendEntriesAccepted(leader.Term, new LogIndex(match)));
        }

        var resent = leader.SentOf<AppendEntriesRequest>(to: 2).SelectMany(request => request.Entries.Entries.ToArray());
        Assert.Equal("1:a 1:b 1:c", ServerUnderTest.TextOf(resent));
    }

    [Fact]
    public void After_a_rejection_the_window_begins_small_and_doubles()
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxAppendBytes = 1 });
        leader.Propose("a", "b", "c", "d", "e", "f", "g", "h").Forget();
        leader.Receive(2, new AppendEntriesRejected(leader.Term, new LogIndex(3), leader.Log.IdAt(new LogIndex(1)), new LogIndex(1)));

        Assert.Equal(1 + 2, leader.AnswerAppends(2).SentOf<AppendEntriesRequest>(to: 2).Count);
        Assert.Equal(1 + 2 + 4, leader.AnswerAppends(2).SentOf<AppendEntriesRequest>(to: 2).Count);
    }

    [Fact]
    public void An_up_to_date_follower_gets_no_AppendEntries()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Forget().Tick(2).AnswerHeartbeats(from: 2);

        Assert.Empty(leader.SentOf<AppendEntriesRequest>(to: 2));
    }

    [Fact]
    public void After_a_lost_connection_entries_are_sent_again_from_the_last_acknowledged_one()
    {
        var leader = Clusters.LeaderOfThree();
        leader.Propose("a").Propose("b").Forget();
        leader.Do(driver => driver.OnPeerUnreachable(ServerUnderTest.Node(2)));

        var again = leader.SingleSent<AppendEntriesRequest>(to: 2);
        Assert.Equal(new LogIndex(1), again.Previous.Index);
        Assert.Equal(new LogIndex(2), again.Entries.First.Index);
        Assert.Equal(ReplicationState.Probe, leader.Core.Followers.First().State);
    }
}
