using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Watching;

namespace Keva.Node.Routing.Merging;

/// <summary>A watch that a <see cref="WatchMerge"/> has in one group. It turns what the group writes into messages.</summary>
/// <param name="gateway">The actor that serves the watch.</param>
/// <param name="receiver">Gets <see cref="SubscriptionHeard"/>.</param>
internal sealed class Subscription(WatchMerge merge, GroupStream stream, IActorRef gateway, IActorRef receiver) : ChannelWriter<KeyChanges>
{
    public WatchMerge Merge => merge;

    public GroupStream Stream => stream;

    public IActorRef Gateway => gateway;

    public void OnAnswer(KeysWatched answer) => receiver.Tell(new SubscriptionHeard(this, answer), ActorRefs.NoSender);

    public override bool TryWrite(KeyChanges item)
    {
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

/// <param name="News">Changes, or a refusal, or neither if the group has ended the watch.</param>
internal sealed record SubscriptionHeard(Subscription Subscription, KeysWatched News);
