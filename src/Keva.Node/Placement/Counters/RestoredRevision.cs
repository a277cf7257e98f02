namespace Keva.Node.Placement.Counters;

/// <summary>
/// Decides at which revision a restored cluster continues. After the backup, the old cluster issued further revisions, which the backup
/// does not contain. Clients still hold those revisions: for conditional writes, for resuming watches, and as fencing tokens. None of these
/// revisions may ever equal the revision of a change in the restored cluster. The restored cluster must also avoid the revisions of any
/// cluster that was restored earlier, whether from this backup or from another one.
/// </summary>
/// <remarks>
/// So the revision counter jumps to the number of microseconds since 1970. The old cluster's revisions could exceed that number only if the
/// old cluster had averaged more than a million changes a second. Repairs jump by the same rule, and no further: a later restore does not
/// know of them, and passes their revisions only because time has passed. JavaScript and similar languages represent numbers exactly up to
/// 2^53; the microsecond count stays below that limit until the year 2255.
/// </remarks>
internal static class RestoredRevision
{
    /// <summary>The smallest jump if the clock is visibly wrong, and the unit in which revisions may run ahead of the clock.</summary>
    public const long MinStep = 1_000_000_000_000;

    // The machines that take the steps of one repair may disagree by this many microseconds.
    private const long MaxSkew = 60_000_000;

    // Small enough that hundreds of jumps in a row stay within that skew.
    private const long StepWithinSkew = 100_000;

    /// <param name="revision">The last known revision.</param>
    /// <param name="now">The current time.</param>
    /// <param name="knownAt">The time of the backup that has this revision; null if the revision is from a replica.</param>
    public static long After(long revision, DateTimeOffset now, DateTimeOffset? knownAt = null)
    {
        var present = MicrosecondsOf(now);
        var then = MicrosecondsOf(knownAt ?? now);
        if (present < MinStep || present < then - MaxSkew)
        {
            return CounterBump.After(revision, MinStep, present, present);
        }

        return checked(present + LeadFor(revision - Math.Min(then, present)));
    }

    // A fast clock or an older release may have put the revisions ahead of this clock. The lead is rounded up, so that the next jump finds
    // the same lead, and does not add to it.
    private static long LeadFor(long ahead)
    {
        if (ahead < MaxSkew)
        {
            return ahead < 0 ? 0 : MaxSkew;
        }

        // Just after a jump, a slightly slower clock finds a little more than the rounded lead. That must not cost a whole step.
        var wholeSteps = ahead / MinStep * MinStep;
        var isJustRounded = ahead - Math.Max(wholeSteps, MaxSkew) < MaxSkew;
        return isJustRounded ? ahead + StepWithinSkew : wholeSteps + MinStep;
    }

    private static long MicrosecondsOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
