namespace Keva.Node.Base;

/// <summary>
/// Decides at which revision a restored cluster continues. After the backup, the old cluster issued further revisions, which the backup
/// does not contain. Clients still hold those revisions: for conditional writes, for resuming watches, and as fencing tokens. None of these
/// revisions may ever equal the revision of a change in the restored cluster. The restored cluster must also avoid the revisions of any
/// cluster that was restored earlier, whether from this backup or from another one.
/// </summary>
/// <remarks>
/// So the revision counter jumps to the number of microseconds since 1970. The old cluster's revisions could exceed that number only if the
/// old cluster had averaged more than a million changes a second. A clock may be wrong, so the counter always jumps by at least
/// <see cref="SmallestStep"/>. JavaScript and similar languages represent numbers exactly up to 2^53; the microsecond count stays below
/// that limit until the year 2255.
/// </remarks>
internal static class RestoredRevision
{
    public const long SmallestStep = 1_000_000_000_000;

    /// <param name="revision">The last known revision.</param>
    /// <param name="now">The present time.</param>
    /// <param name="knownAt">The time of the backup that has this revision; null if the revision is from a replica.</param>
    public static long After(long revision, DateTimeOffset now, DateTimeOffset? knownAt = null) =>
        NumberJump.After(revision, SmallestStep, MicrosecondsOf(now), MicrosecondsOf(knownAt < now ? knownAt.Value : now));

    private static long MicrosecondsOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
