using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace Keva.Node.Dispatch;

/// <summary>
/// A scheduler that sleeps until an action is due. The setting <c>akka.scheduler.implementation</c> makes Akka use it. Akka's own scheduler
/// wakes up a hundred times a second, which would account for most of an idle node's CPU time.
/// </summary>
internal sealed class SleepingScheduler : ActionScheduler, IDisposable
{
    // Actions with an interval of a second or more are all aligned to whole seconds, so that an idle node wakes up once for all of them.
    private static readonly TimeSpan Alignment = TimeSpan.FromSeconds(1);

    private readonly TimeProvider time = TimeProvider.System;
    private readonly Lock gate = new();

    // If two actions are due at the same time, the one that was scheduled first runs first.
    private readonly SortedSet<Entry> waiting = new(
        Comparer<Entry>.Create((one, other) => (one.Due, one.Number).CompareTo((other.Due, other.Number))));
    private readonly ThreadTimer timer;
    private TimeSpan wakesAt = TimeSpan.MaxValue;
    private long lastNumber;
    private bool isStopped;

    public SleepingScheduler(Config config, ILoggingAdapter log)
        : base(config, log) => timer = new ThreadTimer(FireDue, time, "keva-timer");

    public override TimeSpan MonotonicClock => time.GetElapsedTime(0);

    protected override DateTimeOffset TimeNow => time.GetUtcNow();

    public void Dispose()
    {
        lock (gate)
        {
            isStopped = true;
            waiting.Clear();
        }

        timer.Dispose();
    }

    protected override void Schedule(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        // Cancelling removes the entry at once. Otherwise timers that are often set and cancelled would fill the queue.
        var entry = new Entry(action, interval, cancelable);
        entry.Cancellation = cancelable?.Token.UnsafeRegister(_ => Remove(entry), state: null) ?? default;
        lock (gate)
        {
            if (isStopped)
            {
                throw new SchedulerException("the actor system has ended");
            }

            var due = MonotonicClock + delay;
            Enqueue(entry, interval >= Alignment ? Alignment * Math.Ceiling(due / Alignment) : due);
        }
    }

    private void Enqueue(Entry entry, TimeSpan due)
    {
        entry.Due = due;
        entry.Number = ++lastNumber;
        waiting.Add(entry);
        if (due < wakesAt)
        {
            WakeAt(due);
        }
    }

    private void WakeAt(TimeSpan due)
    {
        wakesAt = due;
        var delay = due - MonotonicClock;
        timer.Change(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    private void Remove(Entry entry)
    {
        lock (gate)
        {
            waiting.Remove(entry);
        }
    }

    private void FireDue()
    {
        // Most entries send a message to an actor. That actor then runs on this thread.
        using (Turns.BeginTurn())
        {
            while (TakeDue() is { } entry)
            {
                Fire(entry);
            }
        }
    }

    private Entry? TakeDue()
    {
        lock (gate)
        {
            wakesAt = TimeSpan.MaxValue;
            if (waiting.Min is not { } next)
            {
                return null;
            }

            if (next.Due > MonotonicClock)
            {
                WakeAt(next.Due);
                return null;
            }

            waiting.Remove(next);
            if (next.Interval is { } interval)
            {
                // After a pause of the process, a periodic action runs only once, however many intervals it has missed.
                var missed = (MonotonicClock - next.Due).Ticks / interval.Ticks;
                Enqueue(next, next.Due + (interval * (missed + 1)));
            }

            return next;
        }
    }

    private void Fire(Entry entry)
    {
        if (entry.Interval is null)
        {
            entry.Cancellation.Unregister();
        }

        if (entry.IsCancelled)
        {
            Remove(entry);
            return;
        }

        try
        {
            entry.Action();
        }
        catch (Exception exception)
        {
            // A failed action must not delay the others.
            Log.Error(exception, "A scheduled action failed");
        }
    }

    private sealed class Entry(Action action, TimeSpan? interval, ICancelable? cancelable)
    {
        public Action Action => action;

        public TimeSpan? Interval => interval;

        public bool IsCancelled => cancelable is { IsCancellationRequested: true };

        public TimeSpan Due { get; set; }

        public long Number { get; set; }

        public CancellationTokenRegistration Cancellation { get; set; }
    }
}
