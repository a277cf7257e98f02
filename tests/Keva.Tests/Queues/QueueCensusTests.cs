using System.Diagnostics.Metrics;
using Keva.Api;
using Keva.Client;
using Keva.Node.Services.Queues;
using Keva.Node.Telemetry.Instruments;
using Keva.Node.Telemetry.Prometheus;
using Keva.Tests.Node.Http.OpenApi;

namespace Keva.Tests.Queues;

public sealed class QueueCensusTests(SingleNode node) : IClassFixture<SingleNode>
{
    [Fact]
    public async Task A_node_counts_a_bounded_number_of_queues_and_ignores_invalid_names()
    {
        await using var keva = new KevaClient(node.Client.BaseAddress!.ToString());
        await keva.SetAsync("queue/ no name/jobs/1", "");
        await Task.WhenAll(Enumerable.Range(1000, QueueCensus.MaxQueues + 1).Select(number => keva.SetAsync($"queue/{number}/dead/1", "")));
        var census = new QueueCensus(node.Node.Services.Keys, TimeProvider.System);

        var counted = await census.CountAsync();

        Assert.Equal((QueueCensus.MaxQueues, true), (counted.Queues.Count, counted.HasMore));
        Assert.Equal(new QueueCounts("1000", 0, 0, 0, Dead: 1), counted.Queues[0]);
    }

    [Fact]
    public void The_series_of_former_queues_make_room_for_new_ones()
    {
        using var meter = new Meter("queues");
        using var metrics = new MetricAggregator(other => other == meter);
        var name = "";
        QueueInstruments.Add(meter, () => new QueueMeasurements([new QueueCounts(name, 1, 0, 0, 0)], HasMore: false));

        for (var i = 0; i <= SeriesTable.MaxSeries; i++)
        {
            name = $"q{i}";
            Assert.Contains(name, metrics.Collect()[0].Samples.Single().Labels, StringComparison.Ordinal);
        }
    }
}
