using System.Threading.Channels;
using Keva.Node.Contracts;

namespace Keva.Node.Group.Events;

/// <summary>Asks the gateway to report events in the cluster. The answer is <see cref="ClusterEventsWatched"/>.</summary>
/// <param name="Since">The last event that the watcher knows; null to get only new events.</param>
/// <param name="Events">Receives the events. Only the actor that gets this message may write to the channel.</param>
internal sealed record WatchClusterEvents(long? Since, ChannelWriter<ClusterEvent> Events);

/// <param name="Missed">The events after <see cref="WatchClusterEvents.Since"/>; null if there are too many watchers.</param>
internal sealed record ClusterEventsWatched(MissedEvents? Missed);

/// <summary>The watcher does not need events any more.</summary>
internal sealed record UnwatchClusterEvents(ChannelWriter<ClusterEvent> Events);

/// <summary>Asks the gateway to record an event that the view of the cluster does not show.</summary>
internal sealed record ReportEvent(ClusterEventKind Kind, string Message);
