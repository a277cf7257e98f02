using System.Diagnostics;
using System.Globalization;
using System.Net;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Operations;

/// <summary>
/// An operator restarts one node after the other, as for a new version, while clients write through every node. The variable
/// <c>KEVA_RESTARTS=100</c> sets the number of restarts, and lowers the <see cref="TimeLimit"/> for a write to 1 s.
/// </summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class PlannedRestartTests(ITestOutputHelper output)
{
    private const int WritersPerNode = 2;

    private static readonly int? Restarts =
        int.TryParse(Environment.GetEnvironmentVariable("KEVA_RESTARTS"), CultureInfo.InvariantCulture, out var count) ? count : null;

    // Mostly it is less than half a second. A write that waits for one of the node's time-outs takes 3 s or more.
    private static readonly TimeSpan WaitLimit = TimeLimit.OfSeconds(Restarts is null ? 2 : 1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    [Fact]
    public async Task While_all_nodes_restart_one_by_one_no_write_waits_long_or_has_an_unknown_outcome()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        using var over = new CancellationTokenSource();
        var writers = Enumerable.Range(0, WritersPerNode * cluster.Nodes.Length)
            .Select(number => Task.Run(() => WriteAsync(cluster.Nodes, number, over.Token)))
            .ToArray();

        for (var restart = 0; restart < (Restarts ?? cluster.Nodes.Length); restart++)
        {
            var node = cluster.Nodes[restart % cluster.Nodes.Length];
            Assert.Equal(0, (await node.StopAsync()).ExitCode);
            node.Start();
            await node.WaitUntilReadyAsync();
            Assert.Equal(HttpStatusCode.OK, (await node.Client.SetAsync($"after the restart of {node.Name}", "x")).Status);
        }

        await over.CancelAsync();
        var writes = (await Task.WhenAll(writers)).SelectMany(written => written).ToArray();
        var longest = writes.MaxBy(write => write.Waited);
        output.WriteLine($"{writes.Length} writes; the longest took {longest.Waited.TotalMilliseconds:f0} ms: {longest.Attempts}");
        foreach (var kind in writes.GroupBy(write => write.Attempts, StringComparer.Ordinal).OrderByDescending(kind => kind.Count()))
        {
            output.WriteLine($"{kind.Count(),8} writes, up to {kind.Max(write => write.Waited).TotalMilliseconds,4:f0} ms:{kind.Key}");
        }

        Assert.DoesNotContain(writes, write => write.Attempts.Contains("outcome_unknown", StringComparison.Ordinal));
        Assert.True(longest.Waited <= WaitLimit, $"a write took {longest.Waited.TotalSeconds:f1} s: {longest.Attempts}");
    }

    /// <summary>Writes through one node. If that node does not take a write, the next node gets it at once.</summary>
    private static async Task<List<(TimeSpan Waited, string Attempts)>> WriteAsync(
        NodeUnderTest[] nodes, int number, CancellationToken over)
    {
        var writes = new List<(TimeSpan Waited, string Attempts)>();
        while (!over.IsCancellationRequested)
        {
            var began = Stopwatch.GetTimestamp();
            var attempts = "";
            for (var node = number; !attempts.EndsWith("OK", StringComparison.Ordinal); node++)
            {
                attempts += $" {nodes[node % nodes.Length].Name} {await TryAsync(nodes[node % nodes.Length], $"writer {number}")}";
            }

            writes.Add((Stopwatch.GetElapsedTime(began), attempts));
            await Task.Delay(Pause, CancellationToken.None);
        }

        return writes;
    }

    private static async Task<string> TryAsync(NodeUnderTest node, string key)
    {
        try
        {
            var answer = await node.Client.SetAsync(key, "x");
            return answer.IsSuccess ? "OK" : answer.Code!;
        }
        catch (HttpRequestException exception)
        {
            return exception.HttpRequestError.ToString();
        }
    }
}
