using System.Threading.Channels;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>
/// The subscribers to gossip notifications (<see cref="GossipNews"/>). If a subscriber's channel is full, the subscriber misses
/// notifications, and learns how many it has missed.
/// </summary>
internal sealed class GossipWatchers
{
    private const int MaxCount = 64;
    private readonly List<Watcher> watchers = [];

    public bool TryAdd(ChannelWriter<GossipNews> events)
    {
        if (watchers.Count >= MaxCount)
        {
            return false;
        }

        watchers.Add(new Watcher(events));
        return true;
    }

    public void Remove(ChannelWriter<GossipNews> events) => watchers.RemoveAll(watcher => watcher.Events == events);

    public void Report(SerfOutput output)
    {
        if (watchers.Count > 0 && ToEvent(output) is { } events)
        {
            watchers.ForEach(watcher => watcher.Report(events));
        }
    }

    public void Complete()
    {
        watchers.ForEach(watcher => watcher.Events.TryComplete());
        watchers.Clear();
    }

    private static GossipNews? ToEvent(SerfOutput output) => output switch
    {
        MemberChanged changed => new MemberNews(changed.Kind, changed.Member),
        UserEventReceived received => new UserEventNews(received.LamportTime, received.Name, received.Payload, received.Coalesce),
        QueryReceived { Query: var query } => new QueryNews(query.Id, query.Name, query.Payload, query.From, query.ReplyTo),
        _ => null,
    };

    private sealed class Watcher(ChannelWriter<GossipNews> events)
    {
        private long lost;

        public ChannelWriter<GossipNews> Events => events;

        public void Report(GossipNews item)
        {
            if (lost > 0 && events.TryWrite(new NewsLost(lost)))
            {
                lost = 0;
            }

            if (lost > 0 || !events.TryWrite(item))
            {
                lost++;
            }
        }
    }
}
