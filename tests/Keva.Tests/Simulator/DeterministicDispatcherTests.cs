using System.Globalization;
using Akka.Actor;
using Keva.Simulator.Actors;

namespace Keva.Tests.Simulator;

public sealed class DeterministicDispatcherTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void The_same_seed_gives_the_same_trace_of_ten_thousand_deliveries()
    {
        var (trace, fingerprint) = Gossip(seed: 42, steps: 10_000);
        var (again, sameFingerprint) = Gossip(seed: 42, steps: 10_000);

        Assert.Equal(10_000, trace.Count);
        Assert.Equal(trace, again);
        Assert.Equal(fingerprint, sameFingerprint);
    }

    [Fact]
    public void Another_seed_gives_another_trace()
    {
        var (trace, fingerprint) = Gossip(seed: 42, steps: 10_000);
        var (other, otherFingerprint) = Gossip(seed: 43, steps: 10_000);

        Assert.NotEqual(trace, other);
        Assert.NotEqual(fingerprint, otherFingerprint);
    }

    [Fact]
    public void The_trace_of_a_seed_is_the_same_in_every_process()
    {
        // Another process computed this value. Only a deliberate change to the simulation may change it.
        Assert.Equal("3646DFC882842860", Gossip(seed: 42, steps: 10_000).Fingerprint.ToString("X16", CultureInfo.InvariantCulture));
    }

    [Fact]
    public void The_seed_varies_the_actor_order_and_preserves_the_message_order_per_actor()
    {
        var orders = new HashSet<string>(StringComparer.Ordinal);
        for (ulong seed = 0; seed < 50; seed++)
        {
            var world = new DeterministicDispatcher(seed);
            var system = world.AddHost("host").StartSystem("test");
            var order = "";
            var actors = new[] { "a", "b", "c" }
                .Select(name => system.ActorOf(ScriptedActor.Props((_, message) => order += name + message), name))
                .ToList();
            world.RunUntilIdle();
            for (var number = 1; number <= 2; number++)
            {
                actors.ForEach(actor => actor.Tell(number));
            }

            world.RunUntilIdle();
            orders.Add(order);
            Assert.All(
                new[] { "a", "b", "c" },
                name => Assert.True(order.IndexOf(name + 1, StringComparison.Ordinal) < order.IndexOf(name + 2, StringComparison.Ordinal)));
        }

        Assert.True(orders.Count > 20, $"Only {orders.Count} of 90 orders in 50 runs");
    }

    [Fact]
    public void Virtual_time_advances_only_when_all_actors_are_idle()
    {
        var world = new DeterministicDispatcher(1);
        var system = world.AddHost("host").StartSystem("test");
        var log = new List<string>();
        var actor = system.ActorOf(ScriptedActor.Props((self, message) =>
        {
            log.Add($"{world.Now.TotalSeconds} {message}");
            if (message is int left and > 0)
            {
                self.Me.Tell(left - 1);
            }
        }));
        world.Schedule(Second, () => actor.Tell("timer"));
        actor.Tell(3);

        world.RunUntilIdle();
        Assert.Equal(["0 3", "0 2", "0 1", "0 0"], log);
        Assert.Equal(TimeSpan.Zero, world.Now);

        world.AdvanceBy(1.5 * Second);
        Assert.Equal("1 timer", log[^1]);
        Assert.Equal(1.5 * Second, world.Now);
    }

    [Fact]
    public void Actions_due_at_the_same_time_run_in_scheduling_order()
    {
        var world = new DeterministicDispatcher(1);
        var log = new List<int>();
        int[] delays = [3, 1, 2, 1, 3, 1, 2];
        for (var number = 0; number < delays.Length; number++)
        {
            var name = number;
            world.Schedule(delays[number] * Second, () => log.Add(name));
        }

        world.AdvanceBy(10 * Second);

        Assert.Equal([1, 3, 5, 2, 6, 0, 4], log);
    }

    [Fact]
    public void A_scheduled_action_that_is_disposed_does_not_happen()
    {
        var world = new DeterministicDispatcher(1);
        var happened = false;
        var scheduled = world.Schedule(Second, () => happened = true);

        scheduled.Dispose();
        world.AdvanceBy(2 * Second);

        Assert.False(happened);
    }

    [Fact]
    public void RunUntil_stops_as_soon_as_the_condition_holds()
    {
        var (world, _, counter) = Counter();

        Assert.True(world.RunUntil(() => counter.Value == 5, 60 * Second));

        Assert.Equal(5, counter.Value);
        Assert.Equal(5 * Second, world.Now);
    }

    [Fact]
    public void RunUntil_returns_false_on_timeout()
    {
        var (world, _, counter) = Counter();

        Assert.False(world.RunUntil(() => counter.Value == 50, 20.5 * Second));

        Assert.Equal(20, counter.Value);
        Assert.Equal(20.5 * Second, world.Now);
    }

    [Fact]
    public void AfterStep_runs_after_every_step_and_its_exception_ends_the_run()
    {
        var (world, _, counter) = Counter();
        var steps = new List<DeterministicStep>();
        world.AfterStep = step =>
        {
            steps.Add(step);
            Assert.True(counter.Value < 3, "broken");
        };

        Assert.Contains("broken", Assert.ThrowsAny<Exception>(() => world.AdvanceBy(10 * Second)).Message, StringComparison.Ordinal);

        Assert.Equal(3 * Second, world.Now);
        Assert.Equal(3, steps.Count);
        Assert.Equal([steps[0].Number + 1, steps[0].Number + 2], steps.Skip(1).Select(step => step.Number));
        Assert.Contains("key=beat", steps[^1].Message?.ToString(), StringComparison.Ordinal);
        Assert.Equal("/user/counter", steps[^1].Actor);
    }

    [Fact]
    public void An_aborted_host_handles_nothing_any_more()
    {
        var (world, host, counter) = Counter();
        world.AdvanceBy(2 * Second);
        counter.Actor.Tell("never handled");

        host.Abort();
        counter.Actor.Tell("never handled either");
        world.AdvanceBy(10 * Second);
        host.Resume();
        world.AdvanceBy(10 * Second);

        Assert.Equal(2, counter.Value);
    }

    [Fact]
    public void Aborting_a_host_leaves_other_hosts_running()
    {
        var world = new DeterministicDispatcher(1);
        var (dead, living) = (new Count(), new Count());
        var host = world.AddHost("dead");
        dead.Start(host.StartSystem("dead"));
        living.Start(world.AddHost("living").StartSystem("living"));
        world.AdvanceBy(Second);

        host.Abort();
        world.AdvanceBy(4 * Second);

        Assert.Equal((1, 5), (dead.Value, living.Value));
    }

    [Fact]
    public void An_aborted_host_cannot_start_an_actor_system()
    {
        var host = new DeterministicDispatcher(1).AddHost("host");
        host.Abort();

        Assert.Throws<InvalidOperationException>(() => host.StartSystem("test"));
    }

    [Fact]
    public void A_paused_host_handles_no_messages_while_its_clock_advances()
    {
        var (world, host, counter) = Counter();
        world.AdvanceBy(1.5 * Second);
        var before = host.TimeProvider.GetUtcNow();

        counter.Actor.Tell("before");
        host.Pause();
        counter.Actor.Tell("within");
        world.AdvanceBy(10 * Second);
        Assert.Equal(1, counter.Value);
        Assert.Equal(10 * Second, host.TimeProvider.GetUtcNow() - before);

        // The actor gets the queued messages, then a single beat for all missed beats. After that, the old interval applies.
        host.Resume();
        world.RunUntilIdle();
        Assert.Equal(4, counter.Value);
        world.AdvanceBy(0.5 * Second);
        Assert.Equal(5, counter.Value);
    }

    [Fact]
    public void A_clock_that_drifts_fires_its_timers_early_or_late()
    {
        var (world, host, counter) = Counter(driftPartsPerMillion: 100_000);

        world.AdvanceBy(10.01 * Second);

        Assert.Equal(11, counter.Value);
        Assert.Equal(11.011 * Second, host.TimeProvider.GetElapsedTime(0));
        host.ClockDriftPartsPerMillion = -500_000;
        world.AdvanceBy(2 * Second);
        Assert.Equal(12.011 * Second, host.TimeProvider.GetElapsedTime(0));
    }

    [Fact]
    public void A_wall_clock_that_jumps_does_not_move_timers()
    {
        var (world, host, counter) = Counter();
        var before = host.TimeProvider.GetUtcNow();

        host.ClockOffset = TimeSpan.FromHours(-3);

        Assert.Equal(TimeSpan.FromHours(-3), host.TimeProvider.GetUtcNow() - before);
        world.AdvanceBy(5 * Second);
        Assert.Equal(5, counter.Value);
    }

    [Fact]
    public void Host_timers_follow_virtual_time_and_stop_when_the_host_is_aborted()
    {
        var world = new DeterministicDispatcher(1);
        var host = world.AddHost("host");
        var rings = 0;
        using var timer = host.TimeProvider.CreateTimer(_ => rings++, state: null, Second, 2 * Second);

        world.AdvanceBy(5 * Second);
        Assert.Equal(3, rings);
        host.Abort();
        world.AdvanceBy(10 * Second);
        Assert.Equal(3, rings);
    }

    [Fact]
    public void An_await_resumes_on_the_simulator_thread_after_the_actor_turn_ends()
    {
        var world = new DeterministicDispatcher(1);
        var answer = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var log = new List<string>();
        var actor = world.AddHost("host").StartSystem("test").ActorOf(ScriptedActor.Props((_, message) =>
        {
            answer.SetResult((int)message + 1);
            log.Add("handler ends");
        }));
        var thread = Environment.CurrentManagedThreadId;

        world.Execute(() => _ = ClientAsync());
        world.RunUntilIdle();

        Assert.Equal(["handler ends", "client has 8 True"], log);

        async Task ClientAsync()
        {
            actor.Tell(7);
            log.Add($"client has {await answer.Task} {Environment.CurrentManagedThreadId == thread}");
        }
    }

    [Fact]
    public void A_livelock_aborts_the_run_and_names_the_last_actor()
    {
        var world = new DeterministicDispatcher(1) { MaxStepsPerInstant = 1000 };
        var system = world.AddHost("host").StartSystem("test");
        system.ActorOf(ScriptedActor.Props((self, message) => self.Me.Tell(message)), "spinner").Tell("again");

        var error = Assert.Throws<InvalidOperationException>(world.RunUntilIdle);

        Assert.Contains("/user/spinner again", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_message_from_another_thread_fails_the_run()
    {
        var world = new DeterministicDispatcher(1);
        var system = world.AddHost("host").StartSystem("test");
        var actor = system.ActorOf(ScriptedActor.Props((_, _) => { }));
        world.RunUntilIdle();

        world.Execute(() =>
        {
            var thread = new Thread(() => actor.Tell("from elsewhere"));
            thread.Start();
            thread.Join();
        });

        Assert.Throws<InvalidOperationException>(world.RunUntilIdle);
    }

    private static (DeterministicDispatcher World, DeterministicHost Host, Count Counter) Counter(int driftPartsPerMillion = 0)
    {
        var world = new DeterministicDispatcher(1);
        var host = world.AddHost("host");
        host.ClockDriftPartsPerMillion = driftPartsPerMillion;
        var counter = new Count();
        counter.Start(host.StartSystem("test"));
        world.RunUntilIdle();
        return (world, host, counter);
    }

    /// <summary>Three systems whose actors run timers and pass numbers on, both locally and over a network with delays.</summary>
    private static (List<string> Trace, ulong Fingerprint) Gossip(ulong seed, int steps)
    {
        var world = new DeterministicDispatcher(seed);
        var trace = new List<string>();
        world.AfterStep = step => trace.Add(step.ToString());
        var all = new List<IActorRef>();
        for (var system = 0; system < 3; system++)
        {
            var host = world.AddHost($"host{system}");
            host.ClockDriftPartsPerMillion = 1000 * system;
            var actors = host.StartSystem("gossip");
            for (var number = 0; number < 5; number++)
            {
                var place = all.Count;
                all.Add(actors.ActorOf(
                    ScriptedActor.Props(
                        (self, message) =>
                        {
                            var value = message is int number ? number : self.Count++;
                            if (value % 7 == 6)
                            {
                                throw new InvalidOperationException("now and then");
                            }

                            all[(place + value) % all.Count].Tell(value + 1);
                            world.Schedule(TimeSpan.FromMilliseconds(value % 10), () => all[(place * 3) % all.Count].Tell(6));
                        },
                        self => self.Timers.StartPeriodicTimer("beat", "beat", TimeSpan.FromMilliseconds(3 + place))),
                    $"actor{number}"));
            }
        }

        Assert.True(world.RunUntil(() => world.Steps == steps, TimeSpan.FromHours(1)));
        return (trace, world.Fingerprint);
    }

    /// <summary>An actor that counts one beat a second.</summary>
    private sealed class Count
    {
        public int Value { get; private set; }

        public IActorRef Actor { get; private set; } = ActorRefs.Nobody;

        public void Start(ActorSystem system) => Actor = system.ActorOf(
            ScriptedActor.Props((_, _) => Value++, self => self.Timers.StartPeriodicTimer("beat", "beat", Second)),
            "counter");
    }
}
