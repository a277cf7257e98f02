using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Tests.Telemetry;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The metrics and JSON fields that exist only in a cluster with a space.</summary>
internal static class SpaceList
{
    private const string MetricPrefix = "keva_space_";

    // These metrics appear only after the space's leader has reported them, and the health can come before the size.
    private static readonly string[] Late = ["failures_tolerated", "keys"];

    /// <param name="node">A node with a replica of the space.</param>
    /// <param name="prefix">The prefix of the space.</param>
    public static async Task<PromisedFields> TodayAsync(NodeUnderTest node, string prefix)
    {
        var fields = new PromisedFields();
        var metrics = await Eventually.ResultOfAsync(
            async () => (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text is var text
                && Late.All(name => text.Contains($"\n{MetricPrefix}{name}{{", StringComparison.Ordinal))
                    ? text
                    : null,
            "the node reports the health and the size of the space");
        fields.Lines.UnionWith(PrometheusParser.Parse(metrics).Values
            .Where(metric => metric.Name.StartsWith(MetricPrefix, StringComparison.Ordinal))
            .SelectMany(MetricList.LinesOf));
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
