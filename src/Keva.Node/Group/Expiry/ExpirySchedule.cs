namespace Keva.Node.Group.Expiry;

/// <summary>
/// Decides when to ask the consensus to delete the records that have expired. Every node asks, because any node may be the leader. On any
/// node other than the leader, the consensus actor ignores the request, so this class need not know the leader.
/// </summary>
internal sealed class ExpirySchedule
{
    /// <summary>The shortest time between two checks, so that records that expire at about the same time are deleted together.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>If expired records are still there after this time, the store asks the leader again to delete them.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // A timer can wait for a few weeks at most, so longer waits are split.
    private static readonly TimeSpan MaxWait = TimeSpan.FromHours(1);

    private long? scheduled;

    /// <summary>
    /// Returns the time until the next check for expired records; null if the check is already planned, or if no record expires.
    /// </summary>
    /// <param name="firstExpiry">When the first record expires, in milliseconds since 1970; null if no record expires.</param>
    /// <param name="isOutdated">
    /// Whether the planned check may be too late: a record has expired since the last call, or another leader's clock now sets the time.
    /// </param>
    public TimeSpan? Schedule(long? firstExpiry, DateTimeOffset now, bool isOutdated)
    {
        if (firstExpiry is not { } expiry || (scheduled <= expiry && !isOutdated))
        {
            return null;
        }

        scheduled = expiry;
        return WaitFor(expiry, now, MinInterval);
    }

    /// <summary>
    /// Called when it is time to check. Returns whether to ask the consensus now to delete expired records, and the time until the next
    /// check.
    /// </summary>
    public (bool IsDue, TimeSpan? Wait) Check(long? firstExpiry, DateTimeOffset now)
    {
        scheduled = firstExpiry;
        var isDue = firstExpiry <= now.ToUnixTimeMilliseconds();
        return (isDue, firstExpiry is { } expiry ? WaitFor(expiry, now, isDue ? RetryInterval : MinInterval) : null);
    }

    private static TimeSpan WaitFor(long expiry, DateTimeOffset now, TimeSpan minWait)
    {
        var wait = TimeSpan.FromMilliseconds(Math.Min(expiry - now.ToUnixTimeMilliseconds(), MaxWait.TotalMilliseconds));
        return wait > minWait ? wait : minWait;
    }
}
