using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Progress;

public sealed class AppendDeferralTests
{
    private const int MaxBytes = 200;

    [Fact]
    public void A_follower_outside_the_quorum_gets_its_entries_in_one_message_at_the_next_tick()
    {
        var leader = BusyLeader();
        leader.Propose("a").AnswerAppends(2).Propose("b").AnswerAppends(2);
        Assert.Equal(leader.Log.LastIndex, leader.Log.CommitIndex);
        Assert.Empty(leader.SentOf<AppendEntriesRequest>(to: 3));

        var sent = leader.Tick().SingleSent<AppendEntriesRequest>(to: 3);

        Assert.Equal("1:a 1:b", ServerUnderTest.TextOf(sent.Entries.Entries.ToArray()));
        Assert.Equal(leader.Log.LastIndex, sent.CommitIndex);
    }

    [Fact]
    public void Another_follower_replaces_a_silent_follower_after_one_tick()
    {
        var leader = BusyLeader().Propose("a");
        Assert.Equal(1, leader.Driver.TicksUntilDue);

        leader.Tick().AnswerAppends(3);
        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(leader.Log.LastIndex, leader.Log.CommitIndex);
            leader.Forget().Propose("b").AnswerAppends(3);
        }
    }

    [Fact]
    public void A_lost_connection_ends_the_deferral_at_once()
    {
        var leader = BusyLeader().Propose("a").Do(driver => driver.OnPeerUnreachable(ServerUnderTest.Node(2)));

        Assert.Single(leader.SentOf<AppendEntriesRequest>(to: 3));
    }

    [Fact]
    public void A_follower_with_readers_gets_every_batch_at_once()
    {
        var leader = BusyLeader().Propose("a").AnswerAppends(2);

        leader.Receive(3, new ReadIndexRequest(leader.Term, 1));
        Assert.Single(leader.SentOf<AppendEntriesRequest>(to: 3));
        Assert.Single(leader.Forget().Propose("b").SentOf<AppendEntriesRequest>(to: 3));
    }

    [Fact]
    public void A_transfer_of_leadership_does_not_wait_for_a_tick()
    {
        var leader = BusyLeader().Propose("a").Do(driver => driver.RequestTransfer(ServerUnderTest.Node(3)));

        Assert.Single(leader.AnswerAppends(3).SentOf<TimeoutNow>(to: 3));
    }

    [Fact]
    public void Deferred_entries_leave_when_they_exceed_the_limit()
    {
        var leader = BusyLeader().Propose("a").Propose([.. Enumerable.Repeat("b", MaxBytes)]);

        Assert.Equal(1 + MaxBytes, leader.SingleSent<AppendEntriesRequest>(to: 3).Entries.Count);
    }

    [Fact]
    public void A_limit_of_zero_defers_nothing() =>
        Assert.Single(BusyLeader(maxBytes: 0).Propose("a").SentOf<AppendEntriesRequest>(to: 3));

    [Fact]
    public void A_leader_with_a_slow_disk_needs_both_followers() =>
        Assert.Equal(2, BusyLeader(holdsWrites: true).Propose("a").SentOf<AppendEntriesRequest>().Count);

    /// <summary>Server 2 has won the race of this tick.</summary>
    private static ServerUnderTest BusyLeader(long maxBytes = MaxBytes, bool holdsWrites = false)
    {
        var leader = Clusters.LeaderOfThree(ServerUnderTest.Options with { MaxDeferredBytes = maxBytes });
        leader.Tick(ServerUnderTest.Options.HeartbeatTicks).HoldsWrites = holdsWrites;
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(2, leader.Propose("x").SentOf<AppendEntriesRequest>().Count);
            leader.AnswerAppends(2).AnswerAppends(3).Forget();
        }

        return leader;
    }
}
