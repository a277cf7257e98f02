using System.Threading.Channels;

namespace Keva.Node.Contracts;

/// <summary>The events of the cluster, as this node sees them. Works without a leader. Can be called from any thread.</summary>
internal interface IClusterEvents
{
    /// <summary>Subscribes to events. The subscriber misses no event that happens after the task has completed.</summary>
    /// <param name="since">The id of the last event that the caller knows; null to get only new events.</param>
    /// <param name="cancellation">Cancels the wait for the subscription to begin.</param>
    /// <returns>Null if this node has too many subscribers.</returns>
    Task<ClusterEventWatch?> WatchAsync(long? since, CancellationToken cancellation = default);
}

/// <summary>A subscription to the cluster's events. Dispose it to end the subscription.</summary>
/// <param name="missed">The events after the id that the subscriber gave as <c>since</c>.</param>
/// <param name="events">New events. Completed when the node stops, or when the reader is too slow.</param>
/// <param name="stop">Ends the subscription.</param>
internal sealed class ClusterEventWatch(MissedEvents missed, ChannelReader<ClusterEvent> events, Action stop) : IDisposable
{
    public MissedEvents Missed => missed;

    public ChannelReader<ClusterEvent> Events => events;

    public void Dispose() => stop();
}

/// <summary>The events that a new or returning subscriber has missed.</summary>
/// <param name="Events">The events, in order.</param>
/// <param name="AreSomeLost">Whether the subscriber has also missed older events that the node no longer keeps.</param>
internal sealed record MissedEvents(IReadOnlyList<ClusterEvent> Events, bool AreSomeLost)
{
    /// <summary>For a subscriber that wants only new events: the id of the node's latest event, or 0 if there is none.</summary>
    internal long LatestId { get; init; }
}
