using Keva.Simulator.Actors;
using Keva.Simulator.Rules;

namespace Keva.Simulator.Tests;

public sealed class RealTimerRuleTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("timer")]
    [InlineData("delay")]
    [InlineData("cancellation")]
    public void A_timeout_breaks_the_rule_only_on_the_real_clock_even_if_it_never_expires(string kind)
    {
        var simulated = new DeterministicDispatcher(seed: 1).AddHost("host1").TimeProvider;

        var broken = Assert.Throws<BrokenRuleException>(() => RealTimerRule.Check(() => StartAndCancel(kind, TimeProvider.System)));

        Assert.Equal(RealTimerRule.Name, broken.Rule);
        Assert.Null(Record.Exception(() => RealTimerRule.Check(() => StartAndCancel(kind, simulated))));
    }

    [Fact]
    public void A_timer_of_another_thread_does_not_break_the_rule() => Assert.Null(Record.Exception(() => RealTimerRule.Check(() =>
    {
        var other = new Thread(() => StartAndCancel("timer", TimeProvider.System));
        other.Start();
        other.Join();
    })));

    private static void StartAndCancel(string kind, TimeProvider clock)
    {
        using var end = new CancellationTokenSource();
        switch (kind)
        {
            case "timer":
                clock.CreateTimer(_ => { }, state: null, Hour, Timeout.InfiniteTimeSpan).Dispose();
                break;
            case "delay":
                _ = Task.Delay(Hour, clock, end.Token);
                break;
            default:
                new CancellationTokenSource(Hour, clock).Dispose();
                break;
        }

        end.Cancel();
    }
}
