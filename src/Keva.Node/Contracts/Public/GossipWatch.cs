using System.Threading.Channels;

namespace Keva.Node.Gossip;

/// <summary>A subscription to gossip events: membership changes, user events and queries. Dispose it to end the subscription.</summary>
/// <param name="news">The events. Completed when the node stops.</param>
/// <param name="stop">Ends the subscription.</param>
public sealed class GossipWatch(ChannelReader<GossipNews> news, Action stop) : IDisposable
{
    public ChannelReader<GossipNews> News => news;

    public void Dispose() => stop();
}
