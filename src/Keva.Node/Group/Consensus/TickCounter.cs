namespace Keva.Node.Group.Consensus;

/// <summary>
/// Counts the ticks of the consensus. It does not use a timer for each tick, but computes the number of ticks from the time whenever
/// something happens. So an idle node can sleep until the next tick at which something is due.
/// </summary>
/// <param name="interval">The length of a tick.</param>
/// <param name="now">The monotonic time at which counting begins.</param>
internal sealed class TickCounter(TimeSpan interval, TimeSpan now)
{
    private TimeSpan last = now;
    private int scheduled = 1;

    /// <summary>The time of the planned tick, on the caller's monotonic clock.</summary>
    public TimeSpan ScheduledFor => last + (scheduled * interval);

    /// <summary>
    /// Plans the next wake-up this many ticks ahead. The caller passes the number of ticks until something is due. The caller must call
    /// <see cref="TakeDue"/> at <see cref="ScheduledFor"/>.
    /// </summary>
    public void Schedule(int ticks) => scheduled = Math.Max(1, ticks);

    /// <summary>
    /// Returns the number of ticks since the last call, but at most as many as were planned. If more ticks have passed, the process was
    /// paused, and messages that arrived during the pause are still waiting. Counting all ticks could start an election before these
    /// messages are handled.
    /// </summary>
    public int TakeDue(TimeSpan now)
    {
        var passed = (now - last).Ticks / interval.Ticks;
        if (passed <= 0)
        {
            return 0;
        }

        last += TimeSpan.FromTicks(passed * interval.Ticks);
        var taken = (int)Math.Min(passed, scheduled);
        scheduled = Math.Max(1, scheduled - taken);
        return taken;
    }
}
