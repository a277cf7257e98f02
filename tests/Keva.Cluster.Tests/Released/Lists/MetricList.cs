using Keva.Cluster.Tests.Harness;
using Keva.Tests.Node.Telemetry;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The metrics that nodes show, each with its type and its labels.</summary>
internal static class MetricList
{
    /// <summary>
    /// Metrics that appear only after the first measurement: a checkpoint pass, a ping, a disk check, or a check for warnings.
    /// </summary>
    private static readonly string[] Late =
    [
        "keva_disk_checkpoint_duration_seconds",
        "keva_network_peer_round_trip_time_seconds",
        "keva_disk_free_bytes",
        "keva_warning_active has",
    ];

    /// <summary>
    /// The runtime metrics that exist from the start. Other runtime metrics appear only after a garbage collection or an exception.
    /// </summary>
    private static readonly string[] OfRuntime = ["dotnet_process_", "dotnet_thread_pool_", "dotnet_gc_pause_"];

    /// <summary>Labels whose values programs ask for by name.</summary>
    private static readonly string[] Fixed = ["reason", "code"];

    public static Task<IReadOnlyList<string>> CurrentAsync(IReadOnlyList<NodeClient> nodes) => CollectAsync(nodes, Late);

    /// <summary>Scrapes all nodes until each awaited text has begun a line.</summary>
    public static async Task<IReadOnlyList<string>> CollectAsync(IReadOnlyList<NodeClient> nodes, string[] awaited)
    {
        var lines = new HashSet<string>(StringComparer.Ordinal);
        try
        {
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    foreach (var node in nodes)
                    {
                        lines.UnionWith(
                            PrometheusParser.Parse((await node.SendAsync(HttpMethod.Get, "/metrics")).Text).Values.SelectMany(LinesOf));
                    }

                    return awaited.All(name => lines.Any(line => line.StartsWith(name, StringComparison.Ordinal)));
                },
                "all metrics have been measured once");
        }
        catch (TimeoutException)
        {
            // The comparison with the releases reports any released metric that is missing.
        }

        return [.. lines];
    }

    public static IEnumerable<string> LinesOf(ParsedMetric metric)
    {
        if (!metric.Name.StartsWith("keva_", StringComparison.Ordinal)
            && !OfRuntime.Any(prefix => metric.Name.StartsWith(prefix, StringComparison.Ordinal)))
        {
            yield break;
        }

        yield return $"{metric.Name}: {metric.Type}";
        foreach (var (label, value) in metric.Samples.SelectMany(sample => sample.Labels).Where(label => label.Name != "le"))
        {
            yield return $"{metric.Name} has {label}";
            if (Fixed.Contains(label, StringComparer.Ordinal) && !char.IsAsciiDigit(value[0]))
            {
                yield return $"{metric.Name} has {label}=\"{value}\"";
            }
        }
    }
}
