using System.Text.RegularExpressions;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>An operator without a shell in the pods, who sets only the chart's values that the pods' warnings name.</summary>
internal sealed partial class RecoveryOperator(SimulatedCluster cluster, Fleet fleet, StatefulSetChanges pods, RecoveryRules rules)
{
    private static readonly TimeSpan ReadingTime = TimeSpan.FromSeconds(10);

    private readonly SortedDictionary<string, string> values = new(StringComparer.Ordinal);
    private TimeSpan nextAt = cluster.World.Now + ReadingTime;
    private bool givesUpReplica;

    public void ReadWarnings(TimeSpan maxDelayOfFile)
    {
        if (cluster.World.Now < nextAt)
        {
            return;
        }

        nextAt = cluster.World.Now + ReadingTime;
        var replicas = fleet.Wanted.Length;
        var hasChanged = false;
        foreach (var warning in fleet.Wanted.Select(pod => pod.Warning).Where(text => text.Length > 0))
        {
            cluster.Log($"the operator reads: {warning}");
            foreach (var advice in NamedValue.Matches(warning).Cast<Match>())
            {
                var key = advice.Groups["key"].Value;
                var value = advice.Groups["value"].Value;
                hasChanged |= values.GetValueOrDefault(key) != value;
                values[key] = value;
            }

            if (warning.Contains("cannot be combined", StringComparison.Ordinal))
            {
                rules.CheckRefusal(warning);
                givesUpReplica = true;
            }

            if (NamedCount.Match(warning) is { Success: true } count)
            {
                replicas = Math.Max(replicas, count.Groups["count"].Value[0] - '0');
            }
        }

        if (hasChanged || replicas != fleet.Wanted.Length)
        {
            pods.Order = string.Concat(values.Select(value => $"{value.Key} = '{value.Value}'\n"));
            pods.Apply(replicas, maxDelayOfFile);
            rules.OnOrder(givesUpReplica ? values["source"] : null);
        }
    }

    [GeneratedRegex(@"recovery\.(?<key>recover|abandon|source)=(?<value>\w+)", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex NamedValue { get; }

    [GeneratedRegex(@"replicaCount=(?<count>\d)", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex NamedCount { get; }
}
