using Keva.Node.Placement.Repairs;

namespace Keva.Node.Contracts;

/// <summary>
/// The counter from which the Raft groups of a node take their revisions, so that all groups of the cluster share one order. The counter
/// follows monotonic time, and jumps to any higher revision that the node meets. Any thread may use this class.
/// </summary>
/// <remarks>
/// A counter that lags can give a later write a lower revision than an earlier write in another group. It cannot lose a change, and it
/// cannot disturb the order within a group.
/// </remarks>
internal sealed class RevisionClock(TimeProvider clock)
{
    /// <summary>Half the rate by which a restore jumps ahead (<see cref="RestoredRevision"/>), and more than any group writes.</summary>
    public const long PerMillisecond = 500;

    // Clocks that differ by 1 % drift apart by a quarter of a millisecond in this time, which is less than a write takes.
    private const long AnnounceInterval = 25 * PerMillisecond;

    private readonly long startedAt = clock.GetTimestamp();
    private long offset;
    private long announced;
    private volatile bool isEnabled;
    private volatile bool hasGroups;

    /// <summary>Whether the cluster's command version has the one order.</summary>
    public bool IsEnabled
    {
        get => isEnabled;
        set => isEnabled = value;
    }

    /// <summary>Whether the cluster has a space or a part.</summary>
    public bool HasGroups
    {
        get => hasGroups;
        set => hasGroups = value;
    }

    /// <summary>Whether writes take their revisions from this counter. In a cluster with one group, revisions rise by one.</summary>
    public bool IsInUse => isEnabled && hasGroups;

    /// <summary>Never negative, even if the machine's clock runs backwards, because no replica could read such a command.</summary>
    public long Now => Math.Max(0, Volatile.Read(ref offset) + Elapsed);

    private long Elapsed => clock.GetElapsedTime(startedAt).Ticks / (TimeSpan.TicksPerMillisecond / PerMillisecond);

    /// <summary>Raises the counter to at least this revision.</summary>
    public void AdvanceTo(long revision)
    {
        var wanted = revision - Elapsed;
        for (var known = Volatile.Read(ref offset); known < wanted;)
        {
            known = Interlocked.CompareExchange(ref offset, wanted, known);
        }
    }

    /// <summary>
    /// Call this before a write gets the reading. Returns whether the caller must announce the reading to the other nodes.
    /// </summary>
    public bool TakeAnnouncement(long reading) => Volatile.Read(ref announced) is var last
        && reading - last >= AnnounceInterval && Interlocked.CompareExchange(ref announced, reading, last) == last;
}
