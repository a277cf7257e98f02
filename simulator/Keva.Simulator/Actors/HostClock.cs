namespace Keva.Simulator.Actors;

/// <summary>The clock of one simulated machine. It may run faster or slower than virtual time, and its wall clock may be wrong.</summary>
/// <param name="uptime">How long the machine had run at the beginning of virtual time.</param>
internal sealed class HostClock(DeterministicDispatcher world, DeterministicHost host, TimeSpan uptime) : TimeProvider
{
    private const long Million = 1_000_000;

    // The time on both clocks when the present drift began.
    private TimeSpan worldBase = world.Now;
    private TimeSpan localBase = uptime + world.Now;

    public TimeSpan Offset { get; set; }

    /// <summary>How long the machine has slept. The monotonic time leaves that out.</summary>
    public TimeSpan Slept { get; set; }

    public int DriftPartsPerMillion { get; private set; }

    /// <summary>The monotonic time. It depends on the drift, but not on the offset of the wall clock.</summary>
    public TimeSpan Elapsed => localBase + Scale(world.Now - worldBase, Million + DriftPartsPerMillion, Million);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    public void SetDrift(int partsPerMillion)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(partsPerMillion, -Million);
        (localBase, worldBase) = (Elapsed, world.Now);
        DriftPartsPerMillion = partsPerMillion;
    }

    /// <summary>Moves both clocks ahead. Waiting timers keep their moment in virtual time, so this clock sees them fire late.</summary>
    public void Leap(TimeSpan time) => localBase += time;

    /// <summary>The first moment of virtual time at which <see cref="Elapsed"/> has reached <paramref name="local"/>.</summary>
    public TimeSpan ToWorldTime(TimeSpan local)
    {
        if (local <= localBase)
        {
            return worldBase;
        }

        // Round up. One tick less, and the timer would fire before this clock shows its time.
        var rate = Million + DriftPartsPerMillion;
        return worldBase + TimeSpan.FromTicks((long)((((Int128)(local - localBase).Ticks * Million) + rate - 1) / rate));
    }

    public override DateTimeOffset GetUtcNow() => world.BootTime + Offset + Slept + Elapsed;

    public override long GetTimestamp() => Elapsed.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new HostTimer(host, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private static TimeSpan Scale(TimeSpan time, long numerator, long denominator) =>
        TimeSpan.FromTicks((long)((Int128)time.Ticks * numerator / denominator));

    public sealed class WithSleep(HostClock clock) : TimeProvider
    {
        public override long TimestampFrequency => clock.TimestampFrequency;

        public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

        public override long GetTimestamp() => (clock.Elapsed + clock.Slept).Ticks;
    }

    /// <summary>A .NET timer that runs in virtual time.</summary>
    private sealed class HostTimer(DeterministicHost host, TimerCallback callback, object? state) : ITimer
    {
        private ScheduledEntry? waiting;
        private bool isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            if (isDisposed)
            {
                return false;
            }

            Cancel();
            waiting = dueTime == Timeout.InfiniteTimeSpan ? null : host.ScheduleAt(host.Elapsed + dueTime, () => Fire(period));
            return true;
        }

        public void Dispose()
        {
            isDisposed = true;
            Cancel();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Cancel()
        {
            if (this.waiting is { } waiting)
            {
                host.Cancel(waiting);
            }
        }

        private void Fire(TimeSpan period)
        {
            if (period > TimeSpan.Zero)
            {
                Change(period, period);
            }

            callback(state);
        }
    }
}
