using Akka.Actor;
using Keva.Node.Contracts.Messages;

namespace Keva.Node.Routing.Merging;

/// <summary>Counts the bytes of the changes that wait in the mailbox of <see cref="WatchMergeActor"/>. Safe for any thread.</summary>
internal sealed class MergeMailbox(IActorRef actor, long maxBytes)
{
    private long bytes;

    /// <summary>Whether the groups must send no further changes. An empty mailbox takes a batch of any size.</summary>
    public bool IsFull => Volatile.Read(ref bytes) > maxBytes;

    public void Add(Subscription subscription, KeysWatched update)
    {
        var size = update.Missed?.Changes.Sum(static change => (long)change.Bytes) ?? 0;
        Interlocked.Add(ref bytes, size);
        actor.Tell(new SubscriptionEvent(subscription, update, size), ActorRefs.NoSender);
    }

    public void OnTaken(SubscriptionEvent message) => Interlocked.Add(ref bytes, -message.Bytes);
}
