using Keva.Node.Placement.Counters;

namespace Keva.Node.Contracts;

/// <summary>
/// The counter from which the Raft groups of a node take their revisions, so that all groups of the cluster share one order. The counter
/// follows monotonic time, and jumps to any higher revision that the node meets. Any thread may use this class.
/// </summary>
/// <remarks>
/// A counter that lags can give a later write a lower revision than an earlier write in another group, unless the later write names
/// that revision (<see cref="OrderWritesAfter"/>). It cannot lose a change, and it cannot disturb the order within a group.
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
    private long highest;
    private long required;
    private long mainRevision;
    private volatile ClusterFeatures features = new();

    /// <summary>Only the store actor of group 0 sets this property.</summary>
    public ClusterFeatures Features
    {
        get => features;
        set => features = value;
    }

    /// <summary>The revision of this node's replica of group 0.</summary>
    public long MainRevision
    {
        get => Volatile.Read(ref mainRevision);
        set => Volatile.Write(ref mainRevision, value);
    }

    /// <summary>Also true if a write comes from a node that has heard of a new group earlier.</summary>
    public bool StampsWrites => Features.HasGroups || Volatile.Read(ref required) > MainRevision;

    /// <summary>The revision that a write must exceed if this node forwards it; 0 for none.</summary>
    public long Floor => StampsWrites ? Volatile.Read(ref highest) : 0;

    /// <summary>Never below a revision that the node has met, even if the machine's clock runs backwards.</summary>
    public long Now => Math.Max(Volatile.Read(ref highest), Volatile.Read(ref offset) + Elapsed);

    private long Elapsed => clock.GetElapsedTime(startedAt).Ticks / (TimeSpan.TicksPerMillisecond / PerMillisecond);

    /// <summary>Raises the counter to at least this revision.</summary>
    public void AdvanceTo(long revision)
    {
        if (revision > Volatile.Read(ref highest))
        {
            Raise(ref offset, revision - Elapsed);
            Raise(ref highest, revision);
        }
    }

    /// <summary>
    /// Gives a higher revision to every write that this node stamps or forwards from now on. The cluster must have reached the revision.
    /// </summary>
    public void OrderWritesAfter(long revision)
    {
        AdvanceTo(revision);
        Raise(ref required, revision);
    }

    /// <summary>
    /// Call this before a write gets the reading. Returns whether the caller must announce the reading to the other nodes.
    /// </summary>
    public bool TakeAnnouncement(long reading) => Volatile.Read(ref announced) is var last
        && reading - last >= AnnounceInterval && Interlocked.CompareExchange(ref announced, reading, last) == last;

    private static void Raise(ref long location, long wanted)
    {
        for (var known = Volatile.Read(ref location); known < wanted;)
        {
            known = Interlocked.CompareExchange(ref location, wanted, known);
        }
    }
}
