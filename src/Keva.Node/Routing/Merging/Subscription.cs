using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Merging;

/// <summary>A watch that a <see cref="WatchMerge"/> has in one group. It turns what the group writes into messages.</summary>
/// <param name="gateway">The actor that serves the watch.</param>
internal sealed class Subscription(WatchMerge merge, GroupStream stream, IActorRef gateway, MergeMailbox mailbox)
    : ChannelWriter<KeyChanges>
{
    public WatchMerge Merge => merge;

    public GroupStream Stream => stream;

    public IActorRef Gateway => gateway;

    public void OnAnswer(KeysWatched answer) => mailbox.Add(this, answer);

    /// <summary>
    /// Returns false while the mailbox is full. The reader of a remote group then tries again later. A local group ends the watch, and the
    /// merge subscribes again to get the changes from the group's history.
    /// </summary>
    public override bool TryWrite(KeyChanges item)
    {
        if (mailbox.IsFull)
        {
            return false;
        }

        OnAnswer(new KeysWatched(item, null));
        return true;
    }

    public override bool TryComplete(Exception? error = null)
    {
        OnAnswer(new KeysWatched(null, null));
        return true;
    }

    public override ValueTask<bool> WaitToWriteAsync(CancellationToken cancellationToken = default) => ValueTask.FromResult(true);
}

/// <param name="Update">Changes, or a refusal, or neither if the group has ended the watch.</param>
internal sealed record SubscriptionEvent(Subscription Subscription, KeysWatched Update, long Bytes);
