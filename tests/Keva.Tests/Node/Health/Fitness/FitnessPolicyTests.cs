using Keva.Node.Health.Fitness;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Health.Fitness;

public sealed class FitnessPolicyTests
{
    private static readonly NodeId Self = new(1);
    private static readonly NodeId Second = new(2);
    private static readonly NodeId Third = new(3);
    private static readonly FitnessReport Healthy = new(Handicap.None, Inquiry.None, TimeSpan.Zero, IsStuck: false, [Self, Second, Third]);
    private static readonly FitnessReport Stuck = Healthy with { IsStuck = true };

    private readonly FitnessPolicy policy = new(Self);
    private TimeSpan now;

    [Theory]
    [InlineData(1000, 2, 2, true)]
    [InlineData(1000, 2, 0, true)]
    [InlineData(1000, 300, 300, false)]
    [InlineData(1000, 1000, 2, false)]
    [InlineData(1000, 0, 0, false)]
    [InlineData(50, 1, 1, false)]
    public void A_disk_is_a_handicap_only_if_all_measured_peers_are_much_faster(int own, int second, int third, bool isSlow)
    {
        Assert.Equal(Handicap.None, After(20, Syncing(own), Syncing(second), Syncing(third)));
        Assert.Equal(isSlow ? Handicap.SlowDisk : Handicap.None, After(10, Syncing(own), Syncing(second), Syncing(third)));
    }

    [Fact]
    public void Links_are_a_handicap_only_if_none_works_and_the_peers_reach_each_other()
    {
        Assert.Equal(Handicap.None, After(60, Hearing(), Hearing(), Hearing()));
        Assert.Equal(Handicap.None, After(60, Hearing(Second), Hearing(Self, Third), Hearing(Second)));
        Assert.Equal(Handicap.LinksStall, After(5, Hearing(Second, Third), Hearing(Third), Hearing(Second)));
    }

    [Fact]
    public void Links_that_flap_are_no_handicap()
    {
        for (var flap = 0; flap < 10; flap++)
        {
            Assert.Equal(Handicap.None, After(3, Hearing(), Hearing(Third), Hearing(Second)));
            After(1, Healthy, Healthy, Healthy);
        }
    }

    [Fact]
    public void A_stuck_actor_is_no_handicap_while_a_peer_is_stuck_too() => Assert.Equal(Handicap.None, After(60, Stuck, Stuck, Healthy));

    [Fact]
    public void A_pause_of_the_process_is_no_evidence()
    {
        After(1, Stuck, Healthy, Healthy);
        now += TimeSpan.FromMinutes(1);

        Assert.Equal(Handicap.None, After(1, Stuck, Healthy, Healthy));
    }

    [Fact]
    public void Each_relapse_doubles_the_time_of_recovery()
    {
        for (var factor = 1; factor <= 4; factor *= 2)
        {
            Assert.Equal(Handicap.Stuck, After(5, Stuck, Healthy, Healthy));
            Assert.Equal(Handicap.Recovering, After((factor * FitnessPolicy.MinRecovery.TotalSeconds) - 1, Healthy, Healthy, Healthy));
            Assert.Equal(Handicap.None, After(2, Healthy, Healthy, Healthy));
        }
    }

    private static FitnessReport Syncing(int milliseconds) => Healthy with { SyncTime = TimeSpan.FromMilliseconds(milliseconds) };

    private static FitnessReport Hearing(params NodeId[] nodes) => Healthy with { Hears = [.. nodes] };

    private Handicap After(double seconds, FitnessReport own, FitnessReport second, FitnessReport third)
    {
        var peers = new Dictionary<NodeId, FitnessReport> { [Second] = second, [Third] = third };
        for (var end = now + TimeSpan.FromSeconds(seconds); now < end; now += TimeSpan.FromMilliseconds(500))
        {
            policy.Update(own, peers, isProbing: true, now);
        }

        return policy.Verdict;
    }
}
