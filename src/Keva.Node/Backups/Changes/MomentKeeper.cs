namespace Keva.Node.Backups.Changes;

/// <summary>
/// Decides when a chain records a moment, and what that moment proves. An idle cluster writes nothing. The keeper only remembers how long
/// the last state has stayed current, and the next moment says so.
/// </summary>
internal sealed class MomentKeeper(TimeProvider clock)
{
    // After a larger step, a new moment begins. So the times between two moments all stem from one setting of the clock.
    private static readonly TimeSpan MaxClockStep = TimeSpan.FromMilliseconds(500);

    private (DateTimeOffset Time, long Timestamp)? last;
    private DateTimeOffset? currentUntil;
    private long? unbrokenSince;

    /// <summary>The last moment, or else the revision at which the chain has begun.</summary>
    public long Revision { get; set; }

    /// <summary>Whether the chain has got changes since the last moment. A renewal is a change without a new revision.</summary>
    public bool HasNewChanges { get; set; }

    /// <summary>Whether even an unchanged state gets a moment, so that the files prove the idle time before it.</summary>
    public bool IsMomentDue { get; set; } = true;

    /// <summary>The time since the last gap, which is a period that cannot be restored. Null if the chain has no gap.</summary>
    public TimeSpan? SinceGap => unbrokenSince is { } since ? clock.GetElapsedTime(since) : null;

    /// <summary>Call this when the chain has all changes up to a current revision. Returns the moment to record, if any.</summary>
    /// <param name="age">How long ago the node asked the groups for that revision.</param>
    public MomentRecord? OnReached(long revision, TimeSpan age)
    {
        if (revision < Revision)
        {
            return null;
        }

        var now = clock.GetUtcNow();
        var timestamp = clock.GetTimestamp();

        // The time that the clock would show if nobody had set it since the last moment.
        var steady = last is { } before ? before.Time + clock.GetElapsedTime(before.Timestamp, timestamp) : now;
        var hasStepped = (now - steady).Duration() > MaxClockStep;
        var hasChanged = revision > Revision || HasNewChanges;
        if (!hasChanged)
        {
            var reachedAt = hasStepped || steady < now ? steady : now;
            currentUntil = reachedAt - age;
            if (!IsMomentDue && !hasStepped)
            {
                return null;
            }
        }

        if (steady - currentUntil > MomentRecord.MaxLag)
        {
            unbrokenSince = timestamp;
        }

        // If the clock was set back during a stall, the times of the moments may still rise. So this moment keeps the former setting, and
        // the next one shows the step.
        var wasSetBack = hasStepped && now < steady;
        var hidesStep = wasSetBack && now >= last?.Time && hasChanged;
        var time = hidesStep ? steady : now;

        // Rounded up, so that no write of the moment has begun after the moment's time.
        var moment = new MomentRecord(revision, time.AddMilliseconds(1), time - age, currentUntil);
        Revision = revision;
        HasNewChanges = false;
        IsMomentDue = hidesStep;
        last = (now, timestamp);
        currentUntil = now - age;
        return moment;
    }
}
