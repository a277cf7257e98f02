using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Telemetry;

namespace Keva.Node.Http.Dashboard;

/// <summary>
/// Builds each <see cref="DashboardSample"/> from the statistics that the node's actors publish. It never has to wait for an actor.
/// </summary>
/// <param name="views">The cluster as the node sees it.</param>
/// <param name="telemetry">The statistics of the node.</param>
/// <param name="clock">Gives the wall clock, and the monotonic time that <paramref name="views"/> uses.</param>
/// <param name="view">Returns the view that clients get, whose readiness includes this node's replicas of spaces.</param>
internal sealed class NodeDashboardSource(ClusterViewHolder views, NodeTelemetry telemetry, TimeProvider clock, Func<ClusterView> view)
    : IDashboardSource
{
    private readonly TrafficMeter traffic = new(telemetry.Requests, clock);

    public DashboardSample Capture() => new(
        clock.GetUtcNow(),
        NodeVersion.Text,
        views.Evaluate(view()),
        views.AgeAt(clock.GetElapsedTime(0)),
        StoreSize.FromStatistics(telemetry.Statistics.Store),
        telemetry.Disk,
        telemetry.Journal,
        traffic.Take(),
        telemetry.Warnings,
        telemetry.Backup,
        telemetry.Queues.Queues.Sum(queue => queue.Dead));

    public void Dispose() => traffic.Dispose();
}
