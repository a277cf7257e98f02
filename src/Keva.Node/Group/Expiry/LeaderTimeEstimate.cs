namespace Keva.Node.Group.Expiry;

/// <summary>
/// Estimates the time that the leader stamps on new commands. Within a term, the leader's time advances at a steady rate, even if somebody
/// changes the machine's clock. The leader's time decides when records expire, so a node must not use its own clock for that decision.
/// </summary>
internal sealed class LeaderTimeEstimate(TimeProvider clock)
{
    private long term;
    private DateTimeOffset lastStamp;
    private long lastStampAt;

    /// <summary>The term of the leader whose time is known.</summary>
    public long Term => term;

    /// <summary>Updates the estimate with the time in a log command that was just applied.</summary>
    /// <param name="of">The term of the command.</param>
    /// <param name="time">The time of the command, in milliseconds since 1970; 0 if it has none.</param>
    public void OnApplied(long of, long time)
    {
        if (time == 0)
        {
            return;
        }

        // Each command arrives with some delay. The command with the shortest delay gives the best estimate.
        var at = DateTimeOffset.FromUnixTimeMilliseconds(time);
        if (of != term || at > NowIn(of))
        {
            term = of;
            lastStamp = at;
            lastStampAt = clock.GetTimestamp();
        }
    }

    /// <param name="latest">The term of the last applied entry.</param>
    /// <param name="heard">
    /// The leader's time, as reported to this node. The value is slightly out of date, because the report took time to arrive.
    /// </param>
    public DateTimeOffset NowIn(long latest, DateTimeOffset heard) =>
        latest == term && NowIn(latest) is var known && known > heard ? known : heard;

    /// <param name="latest">The term of the last applied entry.</param>
    public DateTimeOffset NowIn(long latest) => latest == term ? lastStamp + clock.GetElapsedTime(lastStampAt) : clock.GetUtcNow();
}
