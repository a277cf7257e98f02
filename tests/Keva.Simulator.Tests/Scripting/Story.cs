using System.Globalization;
using Keva.Simulator.Plans;
using Keva.Simulator.Runs;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>
/// Runs a script on a simulated cluster, once for each of a few seeds. The script decides what happens. The seed only varies delays, ids
/// and the order in which actors run. The simulator's rules check every step.
/// </summary>
internal static class Story
{
    /// <summary>The logs keep so few entries that a node that was away needs a snapshot.</summary>
    public static readonly ClusterShape WithShortLog =
        new() { Settings = ["raft.retained-log-entries=100", "journal.checkpoint-interval=200ms"] };

    // scripts/search sets both variables.
    private static readonly int FirstSeed = NumberIn("KEVA_STORY_SEED") ?? 1;
    private static readonly int SeedCount = NumberIn("KEVA_STORY_SEEDS") ?? 2;

    public static IEnumerable<int> Seeds => Enumerable.Range(FirstSeed, SeedCount);

    /// <summary>Three nodes with the default settings.</summary>
    public static void Run(Action<ScriptedCluster> script) => Run(new ClusterShape(), script);

    public static void Run(ClusterShape shape, Action<ScriptedCluster> script) =>
        RunPlan(SimulationPlan.OfScript(shape.Nodes, shape.Joiners, DefaultSettings.With(shape.Settings)), script);

    public static void RunPlan(SimulationPlan plan, Action<ScriptedCluster> script) => AssertAllPass(Seeds.AsParallel().AsOrdered()
        .Select(seed => SeedRun.Run(new SimulatedCluster(seed, plan: plan), simulated => script(ScriptedCluster.Found(simulated)))));

    public static void AssertAllPass(IEnumerable<SeedResult> results)
    {
        if (results.FirstOrDefault(result => result.IsFailure) is { } failure)
        {
            Assert.Fail(string.Join(
                '\n', [$"KEVA_STORY_SEED={failure.Seed}: {failure.Failure}", "what happened before it:", .. failure.Trace]));
        }
    }

    private static int? NumberIn(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;
}

/// <summary>The machines of a story.</summary>
/// <param name="Nodes">How many nodes found the cluster. They are ready when the script begins.</param>
/// <param name="Joiners">How many further machines wait for the script to start them.</param>
internal sealed record ClusterShape(int Nodes = 3, int Joiners = 0)
{
    /// <summary>The settings of all nodes, as for <c>--set</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];
}
