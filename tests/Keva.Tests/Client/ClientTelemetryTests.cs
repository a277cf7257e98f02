using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Keva.Client;
using Keva.Tests.AkkaPlugins;
using Keva.Tests.Node.Http;
using Keva.Tests.Queues;

namespace Keva.Tests.Client;

public sealed class ClientTelemetryTests
{
    [Fact]
    public async Task Each_request_adds_a_span_to_the_current_trace_and_records_its_duration()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var keva = new KevaClient(gateway.Client.BaseAddress!.ToString());
        using var meters = new MeterListener
        {
            InstrumentPublished = (instrument, it) =>
            {
                if (instrument.Meter.Name == KevaClient.TelemetryName) { it.EnableMeasurementEvents(instrument); }
            },
        };
        var durations = new ConcurrentQueue<string>();
        meters.SetMeasurementEventCallback<double>((instrument, _, tags, _) =>
            durations.Enqueue($"{instrument.Name} {string.Join(' ', tags.ToArray().Select(tag => $"{tag.Key}={tag.Value}"))}"));
        meters.Start();

        using var mine = new RecordedTrace();
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => keva.GetAsync("a")));
        await Assert.ThrowsAsync<KevaException>(() => keva.SetAsync("a", new byte[2 << 20]));
        mine.End();

        Assert.Equal(20, mine.Spans.Count(span => span.OperationName == "get" && span.ParentSpanId == mine.RootId));
        Assert.Equal("value_too_large", Assert.Single(mine.Spans, span => span.OperationName == "set").GetTagItem("error.type"));
        var port = gateway.Port;
        Assert.Contains(
            "db.client.operation.duration db.system.name=keva db.operation.name=set server.address=127.0.0.1 "
            + $"server.port={port} error.type=value_too_large",
            durations);
    }

    [Theory]
    [InlineData("get")]
    [InlineData("set")]
    [InlineData("transact")]
    public async Task Traced_calls_are_batched_and_each_span_links_to_the_request_that_the_node_sees(string operation)
    {
        await using var site = await BatchSite.StartAsync();
        using var mine = new RecordedTrace();
        Func<int, Task> call = operation switch
        {
            "get" => number => site.Client.GetAsync($"{number}"),
            "set" => number => site.Client.SetAsync($"{number}", "1"),
            _ => number => site.Client.IncrementAsync($"{number}"),
        };

        await site.TogetherAsync(10, call);

        await InProcessNode.UntilAsync(() => Task.FromResult(mine.Spans.Any(span => span.OperationName == $"BATCH {operation}")));
        var batch = Assert.Single(mine.Spans, span => span.OperationName == $"BATCH {operation}");
        var calls = mine.Spans.Where(span => span.OperationName == operation && span.Links.Any()).ToArray();
        Assert.Equal((10, 10), (calls.Length, batch.GetTagItem("db.operation.batch.size")));
        Assert.All(calls, span => Assert.Equal((mine.RootId, batch.SpanId), (span.ParentSpanId, span.Links.Single().Context.SpanId)));
        Assert.Equal(calls.Select(span => $"{span.SpanId}").Order(), batch.Links.Select(link => $"{link.Context.SpanId}").Order());
        Assert.Contains($"{batch.SpanId}", Assert.Single(site.Batches).TraceParent, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Renewals_are_not_in_the_trace_of_the_call_that_opened_a_session_or_acquired_a_lease()
    {
        var clock = new ManualTime();
        using var cluster = new FakeLockCluster(clock);
        await using var keva = new KevaClient(new KevaClientOptions { Handler = cluster }, clock);
        using var owner = new LeaseOwner(cluster, clock);
        using var mine = new RecordedTrace();
        await using var session = await keva.OpenSessionAsync();
        Assert.True(await owner.AcquireAsync());
        mine.End();
        var before = mine.Spans.Count;

        for (var deadline = Stopwatch.StartNew(); cluster.Renewals < 10; await Task.Delay(1))
        {
            Assert.True(deadline.Elapsed < TimeSpan.FromSeconds(30), "nothing is renewed");
            clock.Advance(LeaseOwner.HeartbeatInterval / 10);
        }

        Assert.Equal(before, mine.Spans.Count);
    }
}
