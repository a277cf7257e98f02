namespace Keva.Tests;

/// <summary>A clock that only the test advances. Its timers fire inside <see cref="Advance"/>.</summary>
internal sealed class ManualTime : TimeProvider
{
    private readonly Lock gate = new();
    private readonly List<ManualTimer> timers = [];
    private TimeSpan now = TimeSpan.FromHours(1);

    /// <summary>How often any timer was set.</summary>
    public int TimersSet { get; private set; }

    /// <summary>Whether any timer is waiting to fire.</summary>
    public bool IsWaitedFor => Waiting > 0;

    /// <summary>How many timers are waiting to fire.</summary>
    public int Waiting
    {
        get
        {
            lock (gate)
            {
                return timers.Count(timer => timer.Due is not null);
            }
        }
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        lock (gate)
        {
            return now.Ticks;
        }
    }

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + TimeSpan.FromTicks(GetTimestamp());

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ManualTimer(this, callback, state);
        timer.Change(dueTime, period);
        lock (gate)
        {
            timers.Add(timer);
        }

        return timer;
    }

    public void Advance(TimeSpan duration)
    {
        var end = GetTimestamp() + duration.Ticks;
        while (true)
        {
            ManualTimer? next;
            lock (gate)
            {
                next = timers.Where(timer => timer.Due <= TimeSpan.FromTicks(end)).MinBy(timer => timer.Due);
                now = next?.Due > now ? next.Due.Value : now;
                if (next is null)
                {
                    now = TimeSpan.FromTicks(end);
                    return;
                }

                next.Due = null;
            }

            next.Fire();
        }
    }

    /// <summary>Simulates a pause of the process: the time jumps forward, and only then do the timers fire.</summary>
    public void Jump(TimeSpan duration)
    {
        Skip(duration);
        Advance(TimeSpan.Zero);
    }

    /// <summary>Simulates the end of a pause: the time jumps forward, and no timer has fired yet.</summary>
    public void Skip(TimeSpan duration)
    {
        lock (gate)
        {
            now += duration;
        }
    }

    private sealed class ManualTimer(ManualTime time, TimerCallback callback, object? state) : ITimer
    {
        public TimeSpan? Due { get; set; }

        public void Fire() => callback(state);

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Assert.True(period <= TimeSpan.Zero, "Periodic timers are not imitated");
            lock (time.gate)
            {
                time.TimersSet++;
                Due = dueTime < TimeSpan.Zero ? null : time.now + dueTime;
            }

            return true;
        }

        public void Dispose()
        {
            lock (time.gate)
            {
                Due = null;
                time.timers.Remove(this);
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
