using Keva.Cli.Commands.Repairs;
using Keva.Node.Contracts;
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
        Assert.True(OperatorOf(node.Cluster, [node]).Recover(node.Machine));
        node.Start();
        node.WaitUntilReady();
    }

    /// <summary><c>keva cluster recover --into</c>, and a start with <c>--join</c>.</summary>
    public static void JoinRecovered(this ScriptedNode node, ScriptedNode recovered)
    {
        Assert.True(OperatorOf(node.Cluster, [node]).Adopt(node.Machine, new ClusterId(recovered.Machine.Identity.Current.Cluster)));
        node.Join(recovered);
    }

    /// <summary><c>keva restore</c> into an empty directory, and a start. All other machines lose their data.</summary>
    public static void RestoreAlone(this ScriptedNode node, byte[] backup)
    {
        OperatorOf(node.Cluster, [], backup).RestoreCluster(node.Machine);
        node.WaitUntilReady();
    }

    /// <summary><c>keva space rebuild --yes</c>.</summary>
    public static void Rebuild(this ScriptedNode node, string group) => node.Operate($"rebuilding {group}", async services =>
        (await services.Recovery.RebuildAsync(ScriptedNode.Bytes(group), isDryRun: false)).Failure);

    /// <summary>Repeats <c>keva cluster repair</c> until nothing needs a repair. Returns the plans as the command prints them.</summary>
    public static string Repair(this ScriptedCluster cluster, ScriptedNode[] survivors, byte[]? backup = null)
    {
        var plans = new List<string>();
        OperatorOf(cluster, survivors, backup, plans.Add).Run();
        return string.Join('\n', plans);
    }

    private static RepairOperator OperatorOf(
        ScriptedCluster cluster, ScriptedNode[] survivors, byte[]? backup = null, Action<string>? print = null) =>
        new(cluster.Simulated, cluster.Terminal, backup, cluster.Simulated.FeatureRandom.Fork())
        {
            Forgotten = [.. cluster.Simulated.Machines.Except(survivors.Select(node => node.Machine))],
            OnPlan = plan => print?.Invoke(new RepairText(backupPaths: []).Format(plan)),
        };
}
