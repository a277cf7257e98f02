using System.Threading.Channels;
using Akka.Actor;
using Keva.Node.Contracts;

namespace Keva.Node.Group.Events;

/// <summary>
/// Implements <see cref="IClusterEvents"/>: each call sends a message to the gateway, which returns the events through a channel.
/// </summary>
internal sealed class ClusterEventService(IActorRef gateway, TimeSpan timeout) : IClusterEvents
{
    private const int MaxUnread = 1_024;

    public async Task<ClusterEventWatch?> WatchAsync(long? since, CancellationToken cancellation = default)
    {
        var channel = Channel.CreateBounded<ClusterEvent>(new BoundedChannelOptions(MaxUnread) { SingleReader = true });
        void Stop() => gateway.Tell(new UnwatchClusterEvents(channel.Writer), ActorRefs.NoSender);
        try
        {
            var watched = await gateway.Ask<ClusterEventsWatched>(new WatchClusterEvents(since, channel.Writer), timeout, cancellation);
            return watched.Missed is { } missed ? new ClusterEventWatch(missed, channel.Reader, Stop) : null;
        }
        catch
        {
            // The gateway may or may not have started the watch, so tell it to stop.
            Stop();
            throw;
        }
    }
}
