using System.Diagnostics.Metrics;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Telemetry.Instruments;
using Keva.Node.Telemetry.Prometheus;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Node.Telemetry;

public sealed class ServerInstrumentTests
{
    [Theory]
    [InlineData("keva_server_proposals_committed_total")]
    [InlineData("keva_server_proposals_applied_total")]
    public void Log_counters_are_omitted_until_the_node_is_first_ready(string name)
    {
        using var meter = new Meter("test");
        using var aggregator = new MetricAggregator(other => ReferenceEquals(other, meter));
        var ready = Views.Leading("host1") with { CommitIndex = 70, AppliedIndex = 70, IsReady = true };
        var views = new ClusterViewHolder(ready with { CommitIndex = 0, AppliedIndex = 0, IsReady = false }, GroupStatusSource.Instance);
        ServerInstruments.Add(meter, views, new GatewayStatistics(), new GroupTotals(new NodeStatistics(), views, () => []));

        Assert.Empty(Samples());
        views.Publish(new ViewPublished(ready with { CommitIndex = 60, AppliedIndex = 50, IsReady = false }, null));
        Assert.Empty(Samples());
        views.Publish(new ViewPublished(ready, null));
        Assert.Equal(70, Assert.Single(Samples()));
        views.Publish(new ViewPublished(ready with { IsReady = false }, null));
        Assert.Equal(70, Assert.Single(Samples()));

        double[] Samples() => [.. aggregator.Collect()
            .Where(family => family.Name == name)
            .SelectMany(family => family.Samples)
            .Select(sample => sample.Value)];
    }
}
