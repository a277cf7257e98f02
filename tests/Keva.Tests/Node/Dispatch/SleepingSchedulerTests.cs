using System.Collections.Concurrent;
using Akka.Actor;
using Keva.Node.Dispatch;

namespace Keva.Tests.Node.Dispatch;

public sealed class SleepingSchedulerTests : IDisposable
{
    private readonly NodeActors actors = new();

    public void Dispose() => actors.Dispose();

    [Fact]
    public void A_node_uses_the_SleepingScheduler() => Assert.IsType<SleepingScheduler>(actors.System.Scheduler);

    [Fact]
    public void Actions_run_in_order_of_due_time_unless_cancelled()
    {
        var random = new Random(1);
        var happened = new BlockingCollection<int>();
        var expected = new SortedDictionary<int, (TimeSpan Earliest, TimeSpan Latest)>();
        for (var number = 0; number < 400; number++)
        {
            var (name, cancelable) = (number, new Cancelable(actors.System.Scheduler));

            // The delays are long, so that no action is due before all are scheduled. The machine may stall between two calls.
            var delay = TimeSpan.FromMilliseconds(500 + (random.Next(200) * 10));
            var before = actors.System.Scheduler.MonotonicClock;
            actors.System.Scheduler.Advanced.ScheduleOnce(delay, () => happened.Add(name), cancelable);
            var after = actors.System.Scheduler.MonotonicClock;
            if (random.Next(3) == 0)
            {
                cancelable.Cancel();
            }
            else
            {
                expected.Add(number, (before + delay, after + delay));
            }
        }

        var order = expected.Select(_ => happened.TryTake(out var next, NodeActors.Deadline) ? next : -1).ToArray();
        Assert.Equal(expected.Keys, order.Order());
        Assert.Empty(happened);
        for (var i = 1; i < order.Length; i++)
        {
            Assert.All(order[..i], earlier => Assert.False(
                expected[order[i]].Latest < expected[earlier].Earliest, $"{earlier} came before {order[i]}, which was due before it"));
        }
    }

    [Fact]
    public void A_repeated_action_survives_exceptions_and_runs_until_cancelled()
    {
        var rings = new BlockingCollection<int>();
        var count = 0;
        using var cancelable = new Cancelable(actors.System.Scheduler);
        actors.System.Scheduler.Advanced.ScheduleRepeatedly(
            TimeSpan.Zero,
            TimeSpan.FromMilliseconds(1),
            () =>
            {
                rings.Add(++count);
                if (count == 3)
                {
                    cancelable.Cancel();
                }

                throw new InvalidOperationException("it fails each time");
            },
            cancelable);

        Assert.Equal([1, 2, 3], Enumerable.Range(0, 3).Select(_ => rings.TryTake(out var ring, NodeActors.Deadline) ? ring : 0));
        Assert.False(rings.TryTake(out _, TimeSpan.FromMilliseconds(50)), "it was cancelled");
    }

    [Fact]
    public void Scheduling_throws_after_the_actor_system_terminates()
    {
        var ended = new NodeActors();
        var scheduler = ended.System.Scheduler;
        ended.Dispose();

        Assert.Throws<SchedulerException>(() => scheduler.Advanced.ScheduleOnce(TimeSpan.Zero, () => { }));
    }
}
