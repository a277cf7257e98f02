using Keva.Node.Group.State;

namespace Keva.Tests.State;

public sealed class TimeOfTermTests
{
    private readonly SteeredClock clock = new();
    private readonly TimeOfTerm time;

    public TimeOfTermTests() => time = new TimeOfTerm(clock);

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
    public void The_reported_leader_time_applies_unless_a_command_of_its_term_is_later()
    {
        var told = clock.GetUtcNow() + TimeSpan.FromHours(1);
        Assert.Equal(told, time.NowIn(3, told));

        time.OnApplied(3, told.ToUnixTimeMilliseconds() + 20);
        Assert.Equal(told + TimeSpan.FromMilliseconds(20), time.NowIn(3, told));
        Assert.Equal(told + TimeSpan.FromMilliseconds(30), time.NowIn(3, told + TimeSpan.FromMilliseconds(30)));
        Assert.Equal(told, time.NowIn(4, told));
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
