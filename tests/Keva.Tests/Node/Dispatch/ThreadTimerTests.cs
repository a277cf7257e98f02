using System.Diagnostics;
using Keva.Node.Dispatch;

namespace Keva.Tests.Node.Dispatch;

/// <summary>The timer of a system that runs in real time.</summary>
public sealed class ThreadTimerTests
{
    [Fact]
    public void A_timer_fires_once_and_not_early()
    {
        var rung = new SemaphoreSlim(0); // the timer may fire once more after the test ends
        using var timer = new ThreadTimer(() => rung.Release(), TimeProvider.System, "timer");
        var set = Stopwatch.StartNew();
        timer.Change(TimeSpan.FromMilliseconds(30), Timeout.InfiniteTimeSpan);
        Assert.True(rung.Wait(NodeActors.Deadline));
        Assert.True(set.Elapsed >= TimeSpan.FromMilliseconds(30), $"it rang after {set.Elapsed}");
        Assert.False(rung.Wait(TimeSpan.FromMilliseconds(100)), "it rang again");
    }

    [Fact]
    public void A_timer_can_be_rescheduled_earlier_and_from_its_own_callback()
    {
        var rung = new SemaphoreSlim(0); // the timer may fire once more after the test ends
        ThreadTimer? timer = null;
        timer = new ThreadTimer(() =>
        {
            timer!.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            rung.Release();
        }, TimeProvider.System, "timer");
        using (timer)
        {
            timer.Change(TimeSpan.FromHours(1), Timeout.InfiniteTimeSpan);
            timer.Change(TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
            for (var i = 0; i < 10; i++)
            {
                Assert.True(rung.Wait(NodeActors.Deadline));
            }
        }
    }

    [Fact]
    public void A_disposed_or_disabled_timer_does_not_fire()
    {
        var rung = new SemaphoreSlim(0); // the timer may fire once more after the test ends
        var timer = new ThreadTimer(() => rung.Release(), TimeProvider.System, "timer");
        AssertSilentAfter(() => timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        AssertSilentAfter(timer.Dispose);
        Assert.False(timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan));

        void AssertSilentAfter(Action stop)
        {
            var (due, set) = (TimeSpan.FromMilliseconds(50), Stopwatch.StartNew());
            timer.Change(due, Timeout.InfiniteTimeSpan);
            stop();

            // On a busy machine, the timer may be due before this thread can stop it.
            var wasInTime = set.Elapsed < due;
            Assert.False(rung.Wait(3 * due) && wasInTime);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(5_000)]
    public void An_overdue_timer_still_fires(int milliseconds)
    {
        var rung = new SemaphoreSlim(0); // the timer may fire once more after the test ends
        var time = new ManualTime();
        using var timer = new ThreadTimer(() => rung.Release(), time, "timer");
        timer.Change(TimeSpan.FromMilliseconds(30), Timeout.InfiniteTimeSpan);
        time.Advance(TimeSpan.FromMilliseconds(30 + milliseconds));
        Assert.True(rung.Wait(NodeActors.Deadline));
    }

    [Fact]
    public void A_periodic_timer_throws_NotSupportedException()
    {
        using var timer = new ThreadTimer(() => { }, TimeProvider.System, "timer");
        Assert.Throws<NotSupportedException>(() => timer.Change(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
    }
}
