using Keva.Simulator.Plans;
using Keva.Simulator.Runs;
using Keva.Simulator.Tests.Scripting;
using Keva.Simulator.World;
using Keva.Store.Commands;

namespace Keva.Simulator.Tests.Stories;

/// <summary>A cluster below the lowest command version that nodes serve rises to that version first, whatever fails meanwhile.</summary>
public sealed class VersionFloorStories
{
    private const int OldVersion = 6;
    private const int RunsPerSeed = 15;
    private const int Faults = 12;

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_bare_majority_raises_the_version_before_any_node_serves(int nodes)
    {
        // No setting allows this version. It gives the founders the first configuration that an older release leaves.
        var settings = DefaultSettings.With([]);
        settings = settings with { Clustering = settings.Clustering with { CommandVersion = OldVersion } };
        var plan = SimulationPlan.OfScript(nodes, joiners: 0, settings);

        Story.AssertAllPass(Story.Seeds.SelectMany(seed => Enumerable.Range(seed * RunsPerSeed, RunsPerSeed)).Select(seed =>
            SeedRun.Run(new SimulatedCluster(seed, plan: plan), simulated => Run(ScriptedCluster.StartFounders(simulated)))));
    }

    private static void Run(ScriptedCluster cluster)
    {
        var random = cluster.Simulated.Random;
        WaitUntil(cluster, "all nodes have entered the cluster", () => cluster.Nodes.All(node => node.View.Members.Count > 0));
        var dead = cluster.Nodes.OrderBy(_ => random.NextId()).Take(cluster.Nodes.Length / 2).ToArray();
        cluster.Crash(dead);

        for (var fault = 0; fault < Faults && !cluster.Running.Any(node => node.IsReady); fault++)
        {
            // A crash is most likely to hurt between the election and the commit of the raise.
            var due = cluster.Now + random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(5));
            var awaitsEntry = random.Chance(0.5);
            var logged = cluster.Running.Max(LastIndexOf);
            WaitUntil(cluster, "the next fault is due", () =>
                cluster.Now >= due || (awaitsEntry && cluster.Running.Any(node => LastIndexOf(node) > logged)));
            var victim = random.Pick(cluster.Running);
            victim.Crash();
            victim.Start();
        }

        WaitUntil(cluster, "the majority is ready", () => cluster.Running.All(node => node.IsReady));
        cluster.Running[0].SetWhenServed("key", "value");
        cluster.Start(dead);
        WaitUntil(cluster, "all nodes are ready", () => cluster.Nodes.All(node => node.IsReady));
        Assert.All(cluster.Nodes, node => Assert.Equal("value", node.GetWhenServed("key")));
    }

    private static long LastIndexOf(ScriptedNode node) => node.Process.Views.Statistics?.LastIndex ?? 0;

    private static void WaitUntil(ScriptedCluster cluster, string what, Func<bool> condition) => cluster.WaitUntil(what, () =>
    {
        Assert.All(cluster.Running.Where(node => node.IsReady), node => Assert.Equal(CommandVersions.Floor, node.View.CommandVersion));
        return condition();
    });
}
