using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Store;
using Keva.Store.Rounds;

namespace Keva.Node.Group.Watching;

/// <summary>
/// The watchers of held keys. A round may change these keys at any revision after its hold, so their watchers get no later change until the
/// round is resolved.
/// </summary>
internal sealed class PausedWatchers
{
    private readonly List<(WatchKeys Request, IActorRef Sender)> deferred = [];

    // All changes since the hold; null if some are missing.
    private List<KeyChange>? withheld;
    private long bytes;

    public Hold? Hold { get; private set; }

    public KeyWatchers Watchers { get; } = new();

    public int Count => Watchers.Count + deferred.Count;

    public bool Covers(ReadOnlyMemory<byte> prefix) => Hold?.Overlaps(prefix.Span) == true;

    /// <param name="isNew">Whether no change has followed the hold yet.</param>
    public void Begin(Hold? hold, bool isNew)
    {
        Hold = hold;
        withheld = isNew && hold is not null ? [] : null;
        bytes = 0;
    }

    /// <summary>Keeps the changes for later. If they become too many, the watches end, and their clients resume from the history.</summary>
    public void Withhold(IReadOnlyList<KeyChange> changes, long maxBytes)
    {
        withheld?.AddRange(changes);
        bytes += changes.Sum(static change => change.Bytes);
        if (bytes > maxBytes)
        {
            withheld = null;
            Watchers.Complete();
        }
    }

    /// <summary>All changes since the hold, in order.</summary>
    /// <param name="latest">The changes that have come with the end of the hold.</param>
    public IReadOnlyList<KeyChange> ChangesWith(IReadOnlyList<KeyChange> latest) =>
        Watchers.Count == 0 ? [] : KeyHistory.Merge(latest, withheld!);

    /// <summary>Keeps the request for the end of the hold, unless the watch can begin at or before the hold.</summary>
    public bool TryDefer(WatchKeys request, IActorRef sender)
    {
        var mustWait = Covers(request.Prefix) && (withheld is null || request.Since is null || request.Since > Hold!.Revision);
        if (mustWait)
        {
            deferred.Add((request, sender));
        }

        return mustWait;
    }

    public List<(WatchKeys Request, IActorRef Sender)> TakeDeferred()
    {
        var taken = deferred.ToList();
        deferred.Clear();
        return taken;
    }

    public void Remove(UnwatchKeys message)
    {
        Watchers.Remove(message.Prefix, message.Watcher);
        deferred.RemoveAll(one => one.Request.Watcher == message.Watcher);
    }
}
