using Keva.Node.Group.Consensus;

namespace Keva.Tests.Node.Group.Consensus;

/// <summary>Ticks are counted on demand.</summary>
public sealed class TickCounterTests
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Start = TimeSpan.FromSeconds(7);

    [Fact]
    public void Each_interval_that_passed_is_one_tick_and_is_counted_once()
    {
        var count = Begun(planned: 4);
        Assert.Equal(0, count.TakeDue(Start + (Interval * 0.9)));
        Assert.Equal(1, count.TakeDue(Start + Interval));
        Assert.Equal(0, count.TakeDue(Start + (Interval * 1.9)));
        Assert.Equal(2, count.TakeDue(Start + (Interval * 3.5)));
        Assert.Equal(1, count.TakeDue(Start + (Interval * 4)));
    }

    [Fact]
    public void The_next_tick_is_planned_relative_to_the_last_counted_tick()
    {
        var count = Begun(planned: 4);
        Assert.Equal(Start + (4 * Interval), count.ScheduledFor);

        count.TakeDue(Start + (Interval * 1.5));
        Assert.Equal(Start + (4 * Interval), count.ScheduledFor);

        count.Schedule(2);
        Assert.Equal(Start + (3 * Interval), count.ScheduledFor);
    }

    [Fact]
    public void A_process_pause_yields_no_more_ticks_than_planned()
    {
        var count = Begun(planned: 4);
        Assert.Equal(4, count.TakeDue(Start + TimeSpan.FromMinutes(1)));
        Assert.Equal(0, count.TakeDue(Start + TimeSpan.FromMinutes(1)));
        Assert.Equal(1, count.TakeDue(Start + TimeSpan.FromMinutes(2)));
    }

    [Fact]
    public void A_stopped_or_rewound_clock_yields_no_ticks()
    {
        var count = Begun(planned: 4);
        Assert.Equal(0, count.TakeDue(Start));
        Assert.Equal(0, count.TakeDue(Start - Interval));
    }

    private static TickCounter Begun(int planned)
    {
        var count = new TickCounter(Interval, Start);
        count.Schedule(planned);
        return count;
    }
}
