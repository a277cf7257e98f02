namespace Keva.Node.Group.Consensus;

/// <summary>
/// Notices that the machine was suspended. During a suspension, the monotonic clock of the process stops. So the leader's lease may seem to
/// be valid, although the other nodes have long since elected another leader. Only the time of day shows how much time has passed.
/// </summary>
/// <param name="clock">Gives the time of day.</param>
/// <param name="now">Returns the monotonic time.</param>
/// <param name="leaseTime">How long an old lease may still seem to be valid after a pause.</param>
internal sealed class SuspendDetector(TimeProvider clock, Func<TimeSpan> now, TimeSpan leaseTime)
{
    // Without a suspension, the time of day and the monotonic clock drift apart by less than this between two calls of Check. If somebody
    // changes the system clock, this class may see a pause where there was none. The only effect is that the node does not trust its lease
    // for a while.
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(50);

    private TimeSpan? clockOffset;
    private TimeSpan trustLeasesAt;

    /// <summary>Compares the two clocks. Call this regularly.</summary>
    public void Check()
    {
        var time = now();
        var latest = clock.GetUtcNow() - DateTimeOffset.UnixEpoch - time;
        if (latest - clockOffset > Tolerance)
        {
            trustLeasesAt = time + leaseTime;
        }

        clockOffset = latest;
    }

    /// <summary>Whether enough time has passed since the last pause to trust leases again.</summary>
    public bool CanTrustLeases()
    {
        Check();
        return now() >= trustLeasesAt;
    }
}
