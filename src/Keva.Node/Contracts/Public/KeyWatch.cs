using System.Threading.Channels;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;

namespace Keva.Node.Watching;

/// <summary>Changes of keys that were applied together.</summary>
/// <param name="Changes">
/// The changes, in order. Empty if the store's revision has advanced but no watched key has changed. The changes of one revision may be
/// split across several <see cref="KeyChanges"/>. If a change in this list has a higher revision than <paramref name="Revision"/>, the next
/// list contains more changes with that higher revision.
/// </param>
/// <param name="Revision">All changes up to and including this revision have now been delivered.</param>
public sealed record KeyChanges(IReadOnlyList<KeyChange> Changes, long Revision);

/// <summary>A subscription to changes of keys. Dispose it to end the subscription.</summary>
/// <param name="error">Why there is no subscription; null if there is one.</param>
/// <param name="missed">The changes after the revision that the subscriber gave as <c>since</c>.</param>
/// <param name="changes">
/// New changes. Completed when the node stops, when the node can no longer report all changes without gaps, or when the reader is too slow.
/// </param>
/// <param name="stop">Ends the subscription.</param>
public sealed class KeyWatch(KevaFailure? error, KeyChanges missed, ChannelReader<KeyChanges> changes, Action stop) : IDisposable
{
    private static readonly KeyChanges NoChanges = new([], 0);

    private KeyChanges missed = missed;
    private Action stop = stop;

    public KevaFailure? Error => error;

    public KeyChanges Missed => FailedCall.Guard(error, missed);

    /// <summary>Cancelled when the node ends the subscription because the reader is too slow.</summary>
    internal CancellationToken TooSlow { get; init; }

    public ChannelReader<KeyChanges> Changes => FailedCall.Guard(error, changes);

    /// <summary>Null if the changes do not come from a node's queue, as after a refusal.</summary>
    internal IWatchQueue? Queue => changes as IWatchQueue;

    /// <summary>For a watch of an interval: the revision of the last compaction before the watch began.</summary>
    internal long Floor { get; set; }

    public static KeyWatch Refused(KevaFailure failure)
    {
        var nothing = Channel.CreateBounded<KeyChanges>(1);
        nothing.Writer.Complete();
        return new KeyWatch(failure, NoChanges, nothing.Reader, static () => { });
    }

    /// <summary>Call this after handling <see cref="Missed"/>. A long subscription would otherwise keep these changes in memory.</summary>
    internal void ClearMissed() => missed = new KeyChanges([], missed.Revision);

    /// <summary>Adds an action for the end of the subscription.</summary>
    internal void OnDispose(Action action) => stop += action;

    public void Dispose() => stop();
}
