using System.Diagnostics;
using System.Globalization;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Application;

/// <summary>When and where the application's singleton ran, according to the line that it prints every 20 ms.</summary>
internal static class SingletonRuns
{
    // Longer than a busy machine delays the singleton's output. A longer gap, as in a paused process, counts as not running.
    private static readonly long Silence = TimeSpan.FromSeconds(1).Ticks * (Stopwatch.Frequency / TimeSpan.TicksPerSecond);

    public static bool IsRunningOn(NodeUnderTest node) =>
        Timestamps(node).LastOrDefault() is var last && last > Stopwatch.GetTimestamp() - Silence;

    /// <summary>Waits until the singleton runs on one of the nodes, and returns that node.</summary>
    public static Task<NodeUnderTest> FindAsync(IEnumerable<NodeUnderTest> nodes, TimeSpan? deadline = null) =>
        Eventually.ResultOfAsync(() => Task.FromResult(nodes.FirstOrDefault(IsRunningOn)), "the singleton runs", deadline);

    /// <summary>Asserts that the singleton never ran on two nodes at once.</summary>
    public static void AssertNeverTwice(IEnumerable<NodeUnderTest> nodes)
    {
        var runs = nodes.SelectMany(RunsOn).OrderBy(run => run.From).ToArray();
        Assert.NotEmpty(runs);
        foreach (var (earlier, later) in runs.Zip(runs.Skip(1)))
        {
            Assert.True(
                earlier.To < later.From,
                $"it ran on {later.Node} for {Stopwatch.GetElapsedTime(later.From, earlier.To)} while it still ran on {earlier.Node}");
        }
    }

    private static IEnumerable<(string Node, long From, long To)> RunsOn(NodeUnderTest node)
    {
        var (from, to) = (0L, 0L);
        foreach (var moment in Timestamps(node))
        {
            if (from == 0)
            {
                from = moment;
            }
            else if (moment - to > Silence)
            {
                yield return (node.Name, from, to);
                from = moment;
            }

            to = moment;
        }

        if (from != 0)
        {
            yield return (node.Name, from, to);
        }
    }

    private static IEnumerable<long> Timestamps(NodeUnderTest node) => node.Output
        .Split('\n')
        .SkipLast(1)
        .Where(line => line.StartsWith("runs ", StringComparison.Ordinal))
        .Select(line => long.Parse(line.AsSpan("runs ".Length), CultureInfo.InvariantCulture));
}
