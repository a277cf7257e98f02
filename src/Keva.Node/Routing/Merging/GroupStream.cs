using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Routing.Merging;

/// <summary>The changes of one Raft group that wait in a <see cref="WatchMerge"/> until all other groups have come as far.</summary>
/// <param name="progress">The revision after which the stream begins; null to begin at the group's present revision.</param>
internal sealed class GroupStream(WatchSource source, long? progress)
{
    private readonly List<KeyChange> held = [];

    public WatchSource Source => source;

    /// <summary>The group has no further changes up to this revision; null until that is known.</summary>
    public long? Progress { get; private set; } = progress;

    public long Bytes { get; private set; }

    public bool HasChanges => held.Count > 0;

    /// <summary>The present subscription; null between two attempts.</summary>
    public Subscription? Subscription { get; set; }

    /// <summary>Whether the group has accepted the present subscription.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Whether the group has ended, and the stream has got all its changes.</summary>
    public bool IsFinished { get; set; }

    /// <summary>The revision of which the present subscription was last asked to tell.</summary>
    public long Awaited { get; set; }

    /// <summary>Why the last subscription has failed; null if it has not.</summary>
    public KevaFailure? Trouble { get; set; }

    public TimeSpan RetryAt { get; set; }

    public void Add(KeyChanges next)
    {
        HasBegun = true;
        Trouble = null;
        foreach (var change in next.Changes)
        {
            // A replica that lags behind the stream sends changes that the stream already has.
            if (Progress is null || change.Revision > Progress)
            {
                held.Add(change);
                Bytes += change.Bytes;
            }
        }

        Progress = Math.Max(Progress ?? 0, next.Revision);
    }

    /// <summary>Removes the changes up to the revision, and adds them to the list.</summary>
    public void Take(long revision, List<KeyChange> taken)
    {
        var count = 0;
        while (count < held.Count && held[count].Revision <= revision)
        {
            taken.Add(held[count]);
            Bytes -= held[count].Bytes;
            count++;
        }

        held.RemoveRange(0, count);
    }

    /// <summary>Forgets the subscription. The next one sends an incomplete revision again.</summary>
    public void Close()
    {
        Subscription = null;
        HasBegun = false;
        Awaited = 0;
        while (held.Count > 0 && held[^1].Revision > Progress)
        {
            Bytes -= held[^1].Bytes;
            held.RemoveAt(held.Count - 1);
        }
    }
}
