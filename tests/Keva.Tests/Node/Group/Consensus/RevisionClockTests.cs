using Keva.Node.Contracts;

namespace Keva.Tests.Node.Group.Consensus;

public sealed class RevisionClockTests
{
    private readonly ManualTime time = new();

    [Fact]
    public void The_clock_jumps_to_a_higher_revision_and_ignores_a_lower_revision()
    {
        var clock = new RevisionClock(time);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(500_000, clock.Now);

        clock.AdvanceTo(7_000_000);
        clock.AdvanceTo(3);
        time.Advance(TimeSpan.FromMilliseconds(2));

        Assert.Equal(7_001_000, clock.Now);
    }

    [Fact]
    public void A_machine_whose_clock_runs_backwards_gives_no_negative_revision()
    {
        var clock = new RevisionClock(time);

        time.Skip(TimeSpan.FromSeconds(-3));

        Assert.Equal(0, clock.Now);
    }

    [Fact]
    public void The_highest_revision_of_concurrent_callers_wins()
    {
        var clock = new RevisionClock(time);

        Parallel.For(0, 100_000, revision => clock.AdvanceTo(revision));

        Assert.Equal(99_999, clock.Now);
    }

    [Fact]
    public void A_busy_node_announces_its_revision_clock_40_times_a_second()
    {
        var clock = new RevisionClock(time);
        var announcements = 0;
        for (var millisecond = 0; millisecond < 1000; millisecond++)
        {
            time.Advance(TimeSpan.FromMilliseconds(1));
            announcements += clock.TakeAnnouncement(clock.Now) ? 1 : 0;
        }

        Assert.Equal(40, announcements);
    }
}
