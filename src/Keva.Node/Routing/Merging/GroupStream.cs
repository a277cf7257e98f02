using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;

namespace Keva.Node.Routing.Merging;

/// <summary>The changes of one Raft group that wait in a <see cref="WatchMerge"/> until all other groups have come as far.</summary>
/// <param name="progress">The revision after which the stream begins; null to begin at the group's present revision.</param>
internal sealed class GroupStream(WatchSource source, long? progress)
{
    private readonly List<KeyChange> buffered = [];

    public WatchSource Source => source;

    /// <summary>The group has no further changes up to this revision; null until that is known.</summary>
    public long? Progress { get; private set; } = progress;

    public long Bytes { get; private set; }

    public bool HasChanges => buffered.Count > 0;

    /// <summary>The current subscription; null between two attempts.</summary>
    public Subscription? Subscription { get; set; }

    /// <summary>Whether the group has accepted the current subscription.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Whether the group has ended, and the stream has got all its changes.</summary>
    public bool IsFinished { get; set; }

    /// <summary>The last revision that the current subscription was asked to report.</summary>
    public long AwaitedRevision { get; set; }

    /// <summary>Why the last subscription has failed; null if it has not.</summary>
    public KevaFailure? LastFailure { get; set; }

    public TimeSpan RetryAt { get; set; }

    public void Add(KeyChanges next)
    {
        HasBegun = true;
        LastFailure = null;
        foreach (var change in next.Changes)
        {
            // A replica that lags behind the stream sends changes that the stream already has.
            if (Progress is null || change.Revision > Progress)
            {
                buffered.Add(change);
                Bytes += change.Bytes;
            }
        }

        Progress = Math.Max(Progress ?? 0, next.Revision);
    }

    /// <summary>Removes the changes up to the revision, and adds them to the list.</summary>
    public void Take(long revision, List<KeyChange> taken)
    {
        var count = 0;
        while (count < buffered.Count && buffered[count].Revision <= revision)
        {
            taken.Add(buffered[count]);
            Bytes -= buffered[count].Bytes;
            count++;
        }

        buffered.RemoveRange(0, count);
    }

    /// <summary>Forgets the subscription. The next one sends an incomplete revision again.</summary>
    public void Close()
    {
        Subscription = null;
        HasBegun = false;
        AwaitedRevision = 0;
        while (buffered.Count > 0 && buffered[^1].Revision > Progress)
        {
            Bytes -= buffered[^1].Bytes;
            buffered.RemoveAt(buffered.Count - 1);
        }
    }
}
