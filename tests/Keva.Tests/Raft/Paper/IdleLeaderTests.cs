using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Tests.Raft.Harness;

namespace Keva.Tests.Raft.Paper;

/// <summary>An idle leader sends heartbeats less often, but often enough for its lease and its followers.</summary>
public sealed class IdleLeaderTests
{
    // The lease is a little below 32 ticks.
    private const int IdleInterval = 15;
    private static readonly RaftOptions LongTimeouts = ServerUnderTest.Options with { ElectionTicks = 40, HeartbeatTicks = 4 };

    [Fact]
    public void An_idle_leader_sends_two_heartbeats_per_lease()
    {
        var leader = IdleLeader();

        Assert.Equal([IdleInterval, IdleInterval, IdleInterval, IdleInterval], TicksBetweenHeartbeats(leader, 4));
    }

    [Fact]
    public void An_idle_leader_sleeps_until_the_next_heartbeat()
    {
        var leader = IdleLeader();

        Assert.Equal(IdleInterval, leader.Driver.TicksUntilDue);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [InlineData(13)]
    public void Leaders_of_several_groups_can_align_their_heartbeats(int ticksBetweenTheirBeginnings)
    {
        var leader = IdleLeader(LongTimeouts with { SharesHeartbeats = true });
        leader.Tick(ticksBetweenTheirBeginnings);
        AnswerAll(leader);

        Assert.All(TicksBetweenHeartbeats(leader, 2), ticks => Assert.InRange(ticks, 1, IdleInterval));
        Assert.Equal(0, leader.Now.Ticks / LongTimeouts.TickInterval.Ticks % IdleInterval);
        Assert.Equal([IdleInterval, IdleInterval], TicksBetweenHeartbeats(leader, 2));
    }

    [Fact]
    public void A_shorter_follower_lease_makes_heartbeats_more_frequent()
    {
        var leader = IdleLeader();
        leader.Tick(IdleInterval);
        AnswerAll(leader, leaseTime: LongTimeouts.TickInterval * 18);

        Assert.Equal([9, 9], TicksBetweenHeartbeats(leader, 2, leaseTime: LongTimeouts.TickInterval * 18));
    }

    [Fact]
    public void An_unanswered_heartbeat_restores_the_normal_interval()
    {
        var leader = IdleLeader();
        leader.Tick(IdleInterval).Forget().Tick(IdleInterval).Forget();

        // No follower answered the previous round.
        leader.Tick(LongTimeouts.HeartbeatTicks);
        Assert.NotNull(leader.SingleSent<HeartbeatRequest>(to: 2));
    }

    [Fact]
    public void The_idle_interval_delays_neither_reads_nor_writes()
    {
        var leader = IdleLeader();
        leader.Forget().Read();
        Assert.NotNull(leader.SingleSent<HeartbeatRequest>(to: 2));
        AnswerAll(leader);
        Assert.Single(leader.Reads);

        leader.Propose("a").Forget().Tick(LongTimeouts.HeartbeatTicks);
        Assert.NotNull(leader.SingleSent<HeartbeatRequest>(to: 2));
    }

    [Fact]
    public void A_follower_that_cannot_persist_gets_heartbeats_at_the_normal_interval()
    {
        var leader = IdleLeader();
        leader.Tick(IdleInterval);
        AnswerAll(leader, canPersist: false);

        Assert.Equal([LongTimeouts.HeartbeatTicks], TicksBetweenHeartbeats(leader, 1));
    }

    [Fact]
    public void Followers_of_an_idle_leader_stay_active_and_eligible_for_a_transfer()
    {
        var leader = IdleLeader();
        for (var tick = 0; tick < 3 * LongTimeouts.ElectionTicks; tick++)
        {
            leader.Tick();
            Assert.All(leader.Core.Followers, follower => Assert.True(follower.IsActive, $"after {tick} ticks"));
            AnswerAll(leader);
        }

        leader.Do(driver => Assert.True(driver.Core.TransferLeadership(null)));
    }

    [Fact]
    public void A_follower_becomes_inactive_after_an_election_timeout_of_silence()
    {
        var leader = IdleLeader();
        for (var tick = 0; tick < LongTimeouts.ElectionTicks; tick++)
        {
            leader.Tick().AnswerHeartbeats(2);
        }

        Assert.Equal([true, true], leader.Core.Followers.Select(follower => follower.IsActive));
        leader.Tick();
        Assert.Equal([true, false], leader.Core.Followers.Select(follower => follower.IsActive));
    }

    private static ServerUnderTest IdleLeader(RaftOptions? options = null)
    {
        var leader = Clusters.LeaderOfThree(options ?? LongTimeouts);
        leader.Tick(leader.Driver.TicksUntilDue);
        AnswerAll(leader);
        return leader;
    }

    private static IEnumerable<int> TicksBetweenHeartbeats(ServerUnderTest leader, int count, TimeSpan? leaseTime = null)
    {
        for (var i = 0; i < count; i++)
        {
            var ticks = 0;
            do
            {
                leader.Forget().Tick();
                ticks++;
            }
            while (leader.SentOf<HeartbeatRequest>(to: 2).Count == 0 && ticks < LongTimeouts.ElectionTicks);

            yield return ticks;
            AnswerAll(leader, leaseTime);
        }
    }

    /// <summary>Both followers have applied all that they were sent.</summary>
    private static void AnswerAll(ServerUnderTest leader, TimeSpan? leaseTime = null, bool canPersist = true)
    {
        foreach (var (to, message) in leader.TakeSent())
        {
            if (message is HeartbeatRequest heartbeat)
            {
                leader.Receive((int)to.Value, new HeartbeatResponse(
                    leader.Term, heartbeat.Round, leader.Log.LastIndex, StateHashMark.None, canPersist,
                    leaseTime ?? LongTimeouts.LeaseTime));
            }
        }
    }
}
