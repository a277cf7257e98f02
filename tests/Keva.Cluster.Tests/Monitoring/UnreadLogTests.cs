using System.Net;
using System.Net.Sockets;
using Keva.Cluster.Tests.Capacity;
using Keva.Cluster.Tests.DiskErrors;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Monitoring;

/// <summary>The standard error of a node is a full pipe, or its collector hangs.</summary>
public sealed class UnreadLogTests(ITestOutputHelper output)
{
    private readonly TaskCompletionSource reader = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [FactOnLinux]
    public async Task A_node_serves_warns_and_stops_although_nobody_reads_its_log()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await OverfillLogAsync(node);

        Assert.True((await node.Client.SetAsync("a", "1")).IsSuccess);
        await Eventually.BecomesTrueAsync(
            async () => (await node.DoAsync("cluster", "status", "--format", "json")).Contains("log_blocked", StringComparison.Ordinal),
            "status warns",
            pause: Eventually.ProgramPollInterval);

        node.Process.Send(UnixSignal.Terminate);
        await Eventually.BecomesTrueAsync(() => !node.IsRunning, "the node has ended");
        reader.SetResult();
        Assert.Equal(0, (await node.Process.WaitForEndAsync()).ExitCode);
    }

    [FactIfProgram(DiskSweep.Compiler)]
    public async Task A_node_that_fails_ends_although_nobody_reads_its_log()
    {
        using var build = new TemporaryDirectory();
        using var disk = new FailingDisk(
            await DiskSweep.CompileAsync(build), new DiskFault(DiskCall.Sync, "/node/journal.db-wal", 30, DiskFault.InputOutput));
        await using var node = DiskSteps.NodeIn(disk.PathOf("node"));
        node.Environment = disk.Environment;
        await node.StartReadyAsync();
        await OverfillLogAsync(node);

        await Eventually.BecomesTrueAsync(async () => !await node.TryWriteAsync("a") && !node.IsRunning, "the node has ended");

        reader.SetResult();
        Assert.Equal(1, (await node.Process.WaitForEndAsync()).ExitCode);
    }

    [FactOnLinux]
    public async Task A_reader_that_returns_gets_the_last_lines()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await OverfillLogAsync(node);

        reader.SetResult();

        Assert.Contains("Stopped", (await node.StopAsync()).ErrorLines[^1], StringComparison.Ordinal);
    }

    [FactOnLinux]
    public async Task A_node_serves_and_warns_while_its_collector_hangs()
    {
        using var collector = new TcpListener(IPAddress.Loopback, 0);
        collector.Start();
        await using var cluster = new ClusterUnderTest(output, size: 1);
        var node = cluster.Nodes[0];
        node.Environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["OTEL_EXPORTER_OTLP_TIMEOUT"] = "200",
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "1000",
        };
        node.Start($"telemetry.otlp-endpoint=http://{collector.LocalEndpoint}");
        await node.WaitUntilReadyAsync();

        await node.WaitForLogAsync("telemetry_not_sent");

        Assert.True(await node.MetricAsync("keva_telemetry_export_errors_total") > 0);
        Assert.True((await node.Client.SetAsync("a", "1")).IsSuccess);
    }

    private Task OverfillLogAsync(NodeUnderTest node)
    {
        node.Process.ReadErrorsAfter = reader.Task;
        return Eventually.BecomesTrueAsync(
            async () =>
            {
                // Each SIGHUP logs a line. The request in between keeps the kernel from merging the signals.
                for (var i = 0; i < 500; i++)
                {
                    node.Process.Send(UnixSignal.HangUp);
                    Assert.True(await node.Client.IsReadyAsync());
                }

                return await node.MetricAsync("keva_log_dropped_lines_total") > 0;
            },
            "the node drops lines");
    }
}
