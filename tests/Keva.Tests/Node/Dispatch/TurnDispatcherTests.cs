using Akka.Actor;
using Keva.Node.Dispatch;

namespace Keva.Tests.Node.Dispatch;

/// <summary>When one actor sends a message to another: on which thread the receiver runs, and in which order.</summary>
public sealed class TurnDispatcherTests
{
    [Fact]
    public void A_chain_of_messages_stays_on_one_thread()
    {
        using var actors = new NodeActors();
        var threads = new List<int>();
        var end = new TaskCompletionSource<bool>();
        var first = actors.Spawn((_, message) => RecordThread(() =>
        {
            // Create the actors here, so that no other thread is still starting them when their messages arrive.
            var third = actors.Spawn((_, _) => RecordThread(() => end.SetResult(true)));
            var second = actors.Spawn((_, passedOn) => RecordThread(() => third.Tell(passedOn)));
            second.Tell(message);
        }));

        first.Tell("go");

        NodeActors.Wait(end.Task);
        Assert.Equal(3, threads.Count);
        Assert.Single(threads.Distinct());

        void RecordThread(Action then)
        {
            threads.Add(Environment.CurrentManagedThreadId);
            then();
        }
    }

    [Fact]
    public void A_recipient_runs_while_its_sender_is_busy_with_further_messages()
    {
        using var actors = new NodeActors();
        using var queued = new ManualResetEventSlim();
        using var received = new ManualResetEventSlim();
        var end = new TaskCompletionSource<bool>();
        var second = actors.Spawn((_, _) => received.Set());
        var first = actors.Spawn((_, message) =>
        {
            switch (message)
            {
                case "tell":
                    queued.Wait(NodeActors.Deadline);
                    second.Tell("go");
                    break;
                case "go on for long":
                    end.SetResult(received.Wait(NodeActors.Deadline));
                    break;
            }
        });

        first.Tell("tell");
        first.Tell("and go on");
        first.Tell("go on for long");
        queued.Set();

        Assert.True(NodeActors.Wait(end.Task), "the second actor ran while the first went on");
    }

    [Fact]
    public void A_fan_out_runs_some_of_its_work_on_other_threads()
    {
        using var lastRan = new ManualResetEventSlim();
        var ranMeanwhile = false;
        using (Turns.BeginTurn())
        {
            // The first work stays on this thread. The last one exceeds the thread's limit.
            Turns.Continue(new Work(() => ranMeanwhile = lastRan.Wait(NodeActors.Deadline)));
            for (var i = 0; i < 6; i++)
            {
                Turns.Continue(new Work(() => { }));
            }

            Turns.Continue(new Work(lastRan.Set));
        }

        Assert.True(ranMeanwhile, "the last work ran while the first one kept this thread");
    }

    [Fact]
    public void A_message_sent_within_a_turn_is_processed_on_the_sending_thread()
    {
        using var actors = new NodeActors();
        var thread = 0;
        var ran = new CountdownEvent(1);
        var second = actors.Spawn((_, _) =>
        {
            thread = Environment.CurrentManagedThreadId;
            ran.Signal();
        });
        var first = actors.Spawn((_, message) => second.Tell(message));

        // During the first attempts, another thread may still be starting the actors.
        Assert.True(SpinWait.SpinUntil(RunsHere, NodeActors.Deadline), "the actors run on the thread that brings a message");

        bool RunsHere()
        {
            ran.Reset();
            using (Turns.BeginTurn())
            {
                // A nested turn ends when the outer turn ends.
                using (Turns.BeginTurn())
                {
                    first.Tell("news");
                }
            }

            ran.Wait();
            return thread == Environment.CurrentManagedThreadId;
        }
    }

    [Fact]
    public void An_ask_within_a_turn_continues_on_the_replying_thread()
    {
        using var actors = new NodeActors();
        var answeredBy = 0;
        var isTurnOver = false;
        var actor = actors.Spawn((self, _) =>
        {
            answeredBy = Environment.CurrentManagedThreadId;
            isTurnOver = false;
            self.From.Tell("answer");
            isTurnOver = true;
        });

        // Retry: if the answer arrives before the caller awaits it, the caller continues on its own thread.
        Assert.True(
            SpinWait.SpinUntil(() => NodeActors.Wait(AskAsync()), NodeActors.Deadline),
            "the one who asked goes on after the turn, on its thread");

        async Task<bool> AskAsync()
        {
            await actor.AskLightly("?", TimeSpan.FromMinutes(1), TimeProvider.System, inTurn: true, onTimeout: _ => "")
                .ConfigureAwait(false);
            return isTurnOver && answeredBy == Environment.CurrentManagedThreadId;
        }
    }

    [Fact]
    public void A_continuation_runs_after_the_current_turn_or_on_the_pool_if_there_is_no_turn()
    {
        using var done = new ManualResetEventSlim();
        var thread = 0;
        var work = new Work(() =>
        {
            thread = Environment.CurrentManagedThreadId;
            done.Set();
        });

        using (Turns.BeginTurn())
        {
            Turns.Continue(work);
            Assert.False(done.IsSet);
        }

        Assert.Equal(Environment.CurrentManagedThreadId, thread);
        done.Reset();
        Turns.Continue(work);
        Assert.True(done.Wait(NodeActors.Deadline));
    }

    [Fact]
    public void Chains_of_continuations_run_depth_first()
    {
        var order = new List<string>();
        using (Turns.BeginTurn())
        {
            Turns.Continue(Step("peer 1", Step("writer 1", Step("socket 1"))));
            Turns.Continue(Step("peer 2", Step("writer 2", Step("socket 2"))));
            Turns.Continue(Step("journal"));
            Turns.Continue(Step("answer"), next: true);
        }

        Assert.Equal(["answer", "peer 1", "writer 1", "socket 1", "peer 2", "writer 2", "socket 2", "journal"], order);

        Work Step(string name, Work? then = null) => new(() =>
        {
            order.Add(name);
            if (then is not null)
            {
                Turns.Continue(then);
            }
        });
    }

    [Fact]
    public void Endless_ping_pong_between_actors_does_not_starve_other_actors()
    {
        using var actors = new NodeActors();
        var stop = false;
        var players = new IActorRef[2 * Environment.ProcessorCount];
        for (var i = 0; i < players.Length; i++)
        {
            var partner = i ^ 1;
            players[i] = actors.Spawn((_, message) =>
            {
                if (!Volatile.Read(ref stop))
                {
                    players[partner].Tell(message);
                }
            });
        }

        Array.ForEach(players, player => player.Tell("ball"));
        var done = new TaskCompletionSource<bool>();
        actors.Spawn((_, _) => done.SetResult(true)).Tell("run");

        NodeActors.Wait(done.Task);
        Volatile.Write(ref stop, true);
    }

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
