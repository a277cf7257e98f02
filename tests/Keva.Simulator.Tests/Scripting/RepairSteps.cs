using Keva.Cli.Commands.Repairs;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Repairs;
using Keva.Simulator.Losses;
using Keva.Simulator.World;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>The steps of stories in which a majority loses its data. Each step is the product's own code.</summary>
internal static class RepairSteps
{
    /// <summary>Crashes all nodes. The simulator stops checking Raft's promises, because a repair replaces committed entries.</summary>
    public static void LoseAll(this ScriptedCluster cluster)
    {
        cluster.Crash(cluster.Running);
        cluster.Simulated.ChecksRules = false;
    }

    public static byte[] BackUp(this ScriptedNode node) =>
        node.Call("a backup", services => services.Operations.BackUpAsync(node.Process.Host.TimeProvider))
        ?? throw new InvalidOperationException($"{node} sends no backup");

    /// <summary><c>keva cluster recover</c>, and a start.</summary>
    public static void Recover(this ScriptedNode node)
    {
        node.Cluster.Terminal.Take(new RepairStep.Recover(DirectoryOf(node), ClusterOf(node)), node.Machine);
        node.Start();
        node.WaitUntilReady();
    }

    /// <summary><c>keva cluster recover --into</c>, and a start with <c>--join</c>.</summary>
    public static void JoinRecovered(this ScriptedNode node, ScriptedNode recovered)
    {
        node.Cluster.Terminal.Take(new RepairStep.Adopt(DirectoryOf(node), ClusterOf(recovered)), node.Machine);
        node.Join(recovered);
    }

    /// <summary><c>keva restore</c> into an empty directory, and a start. All other machines lose their data.</summary>
    public static void RestoreAlone(this ScriptedNode node, byte[] backup)
    {
        var simulated = node.Cluster.Simulated;
        RepairOperator.RestoreCluster(simulated, node.Cluster.Terminal, node.Machine, backup, simulated.FeatureRandom.Fork());
        node.WaitUntilReady();
    }

    /// <summary><c>keva space rebuild --yes</c>.</summary>
    public static void Rebuild(this ScriptedNode node, string group) =>
        Assert.True(node.Cluster.Terminal.TryTake(new RepairStep.Rebuild(group), node.Process), $"{group} is not rebuilt");

    /// <summary>Repeats <c>keva cluster repair</c> until nothing needs a repair. Returns the plans as the command prints them.</summary>
    public static string Repair(this ScriptedCluster cluster, ScriptedNode[] survivors, byte[]? backup = null)
    {
        var plans = new PlanPrinter();
        List<SimulatedMachine> forgotten = [.. cluster.Simulated.Machines.Except(survivors.Select(node => node.Machine))];
        new RepairOperator(cluster.Simulated, cluster.Terminal, backup, forgotten, plans, cluster.Simulated.FeatureRandom.Fork()).Run();
        return string.Join('\n', plans.Lines);
    }

    private static NodeDirectory DirectoryOf(ScriptedNode node) => new(node.Name, node.Name);

    private static string ClusterOf(ScriptedNode node) => new ClusterId(node.Machine.Identity.Current.Cluster).ToString();

    private sealed class PlanPrinter : IRepairObserver
    {
        public List<string> Lines { get; } = [];

        public void OnPlan(RepairPlan plan) => Lines.Add(new RepairText(backupPaths: []).Format(plan));

        public void OnPlanDone() => Lines.Add("The steps are taken.");

        public void OnGivenUp(string group) => Lines.Add($"{group} is given up.");

        public void OnNeverFound(string node) => Lines.Add($"{node} is given up.");
    }
}
