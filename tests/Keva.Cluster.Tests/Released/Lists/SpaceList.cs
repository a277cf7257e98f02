using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The metrics and JSON fields that exist only in a cluster with a space.</summary>
internal static class SpaceList
{
    private const string MetricPrefix = "keva_space_";

    // These metrics appear only after the space's leader has reported them. Only that leader shows the lag of its peers.
    private static readonly string[] Late = ["failures_tolerated", "keys", "peer_lag_entries"];

    public static async Task<PromisedFields> CurrentAsync(ClusterUnderTest cluster, string prefix)
    {
        var fields = new PromisedFields();
        var metrics = await MetricList.CollectAsync(
            [.. cluster.Nodes.Select(one => one.Client)], [.. Late.Select(name => $"{MetricPrefix}{name} has")]);
        fields.Lines.UnionWith(metrics.Where(line => line.StartsWith(MetricPrefix, StringComparison.Ordinal)));

        // The commands ask the first node, which may learn the space's size later than the others.
        var node = cluster.Nodes[0];
        await MetricList.CollectAsync([node.Client], [$"{MetricPrefix}failures_tolerated has", $"{MetricPrefix}keys has"]);
        await AddAsync("list");
        await AddAsync("show", prefix);
        return fields;

        async Task AddAsync(params string[] command)
        {
            var run = await node.OperateAsync(["space", .. command, "--format", "json"]);
            Assert.True(run.ExitCode == 0, run.Errors);
            fields.Add($"keva space {command[0]} --format json: ", JsonElement.Parse(run.Output));
        }
    }
}
