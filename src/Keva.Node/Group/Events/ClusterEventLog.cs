using System.Threading.Channels;
using Keva.Node.Contracts;
using Keva.Node.Gateway;

namespace Keva.Node.Group.Events;

/// <summary>
/// Keeps the latest events in the cluster, and reports new ones to watchers. Only one actor may use an instance. If a watcher stops reading
/// its events, its watch ends. The watcher may then start a new watch after the last event that it has read.
/// </summary>
/// <param name="wallClock">Returns the time for new events.</param>
internal sealed class ClusterEventLog(Func<DateTimeOffset> wallClock)
{
    /// <summary>How many past events are kept, so that a watcher that starts later can still get them.</summary>
    public const int Kept = 200;

    /// <summary>The maximum number of concurrent watchers.</summary>
    public const int MostWatchers = 64;

    private readonly ClusterChangeDetector detector = new();
    private readonly Queue<ClusterEvent> retained = new();
    private readonly List<ChannelWriter<ClusterEvent>> watchers = [];
    private long lastId;
    private long lastDropped;

    /// <summary>Records the differences between this view of the cluster and the last one.</summary>
    public void OnView(ClusterView view)
    {
        var changes = detector.Observe(view);
        for (var i = 0; i < changes.Count; i++)
        {
            Append(changes[i]);
        }
    }

    /// <summary>Reports all events from now on to a watcher.</summary>
    /// <param name="since">The last event that the watcher has read; null to get only new events.</param>
    /// <param name="events">Receives the events.</param>
    /// <returns>The events that the watcher has missed; null if there are too many watchers.</returns>
    public MissedEvents? TryWatch(long? since, ChannelWriter<ClusterEvent> events)
    {
        if (watchers.Count >= MostWatchers)
        {
            return null;
        }

        watchers.Add(events);
        return since is { } last
            ? new MissedEvents([.. retained.Where(item => item.Id > last)], last > 0 && lastDropped > last)
            : new MissedEvents([], AreSomeLost: false) { LatestId = lastId };
    }

    public void Unwatch(ChannelWriter<ClusterEvent> events) => watchers.Remove(events);

    /// <summary>Ends all watches, because no more events will follow.</summary>
    public void Complete()
    {
        watchers.ForEach(watcher => watcher.TryComplete());
        watchers.Clear();
    }

    internal void Append(ClusterChange change)
    {
        var time = wallClock();
        lastId = Math.Max(lastId + 1, time.ToUnixTimeMilliseconds());
        var item = new ClusterEvent(lastId, time, change);
        retained.Enqueue(item);
        if (retained.Count > Kept)
        {
            lastDropped = retained.Dequeue().Id;
        }

        watchers.RemoveAll(watcher => !watcher.TryWrite(item) && watcher.TryComplete());
    }
}
