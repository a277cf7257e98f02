using Keva.Node.Group.Expiry;

namespace Keva.Tests.Node.Group.Expiry;

public sealed class LeaderTimeEstimateTests
{
    private readonly SettableClock clock = new();
    private readonly LeaderTimeEstimate time;

    public LeaderTimeEstimateTests() => time = new LeaderTimeEstimate(clock);

    [Theory]
    [InlineData(-7200)]
    [InlineData(7200)]
    public void Time_within_a_term_ignores_wall_clock_jumps(int seconds)
    {
        var began = clock.GetUtcNow();
        time.OnApplied(3, began.ToUnixTimeMilliseconds());
        clock.Set(TimeSpan.FromSeconds(seconds));
        clock.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(began + TimeSpan.FromSeconds(5), time.NowIn(3));
        Assert.Equal(clock.GetUtcNow(), time.NowIn(4));
    }

    [Fact]
    public void The_estimate_is_the_later_of_the_reported_time_and_the_last_command_time_in_the_term()
    {
        var reported = clock.GetUtcNow() + TimeSpan.FromHours(1);
        Assert.Equal(reported, time.NowIn(3, reported));

        time.OnApplied(3, reported.ToUnixTimeMilliseconds() + 20);
        Assert.Equal(reported + TimeSpan.FromMilliseconds(20), time.NowIn(3, reported));
        Assert.Equal(reported + TimeSpan.FromMilliseconds(30), time.NowIn(3, reported + TimeSpan.FromMilliseconds(30)));
        Assert.Equal(reported, time.NowIn(4, reported));
    }

    [Fact]
    public void A_late_or_unstamped_command_does_not_turn_time_back()
    {
        var began = clock.GetUtcNow();
        time.OnApplied(3, began.ToUnixTimeMilliseconds());
        time.OnApplied(3, 0);
        time.OnApplied(3, began.ToUnixTimeMilliseconds() - 500);
        Assert.Equal(began, time.NowIn(3));

        time.OnApplied(3, began.ToUnixTimeMilliseconds() + 500);
        Assert.Equal(began + TimeSpan.FromMilliseconds(500), time.NowIn(3));
    }
}
