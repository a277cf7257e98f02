using System.Globalization;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Security;
using Keva.Simulator.Plans;

namespace Keva.Simulator.Tests.Scripting;

/// <summary>Runs the nodes of a story as Kubernetes runs those of the Helm chart.</summary>
internal sealed class StatefulSet
{
    private static readonly string[] ChartSettings =
    [
        "membership.founders=n1,n2,n3",
        $"security.first-tokens=admin={TokenSecret.HashOf("a")},backup={TokenSecret.HashOf("b")}",
    ];

    private StatefulSet(ScriptedCluster cluster)
    {
        Cluster = cluster;
        Pods = [.. cluster.Joiners.Select(node => new Pod(node))];
        cluster.Simulated.SeedList = () => cluster.Simulated.Machines;
        cluster.Do(Tick);
    }

    public ScriptedCluster Cluster { get; }

    public Pod[] Pods { get; }

    public Pod[] Wanted => Array.FindAll(Pods, pod => pod.IsWanted);

    private int Voters => Cluster.Simulated.Plan.Settings.Membership.Voters;

    public ScriptedNode First => Pods[0].Node;

    /// <summary>The steps with which nodes have founded a successor.</summary>
    public RepairStep.Found[] Foundations => [.. Pods.SelectMany(pod => pod.Volumes.Steps).OfType<RepairStep.Found>()];

    public static void Run(int replicas, Action<StatefulSet> script, bool hasDesiredState = true, int voters = 5)
    {
        var settings = DefaultSettings.With([.. ChartSettings, $"membership.voters={voters}"]);
        settings = settings with { Membership = settings.Membership with { DesiredStateFile = hasDesiredState ? "desired.toml" : "" } };
        Story.RunPlan(SimulationPlan.OfScript(0, 6, settings), cluster =>
        {
            var set = new StatefulSet(cluster);
            set.Desire(replicas);
            set.Scale(replicas);
            set.WaitUntilWhole();
            script(set);
        });
    }

    /// <summary>Changes the mounted file of all pods. A terminating pod sees the change only after its restart.</summary>
    public void Desire(int members, string more = "") =>
        Array.ForEach(Pods, pod => pod.DesiredState = string.Create(CultureInfo.InvariantCulture, $"members = {members}\n{more}"));

    public void Scale(int replicas)
    {
        Array.ForEach(Pods, pod => pod.IsWanted = pod.Node.Machine.Number <= replicas);
        Array.ForEach(Pods[replicas..], pod => pod.Terminate());
    }

    /// <summary>Waits until exactly the wanted pods run, serve, and are members.</summary>
    public void WaitUntilWhole() => Cluster.WaitUntil("the wanted pods are the cluster", () => Pods.All(pod => pod.IsWanted
        ? pod is { IsTerminating: false, Node: { IsReady: true, View.Health: var health } }
            && health.Members.Count == Wanted.Length && health.Serving == Math.Min(Wanted.Length, Voters)
        : !pod.Node.IsRunning));

    public void WaitForWarning(string part) =>
        Cluster.WaitUntil($"a node warns '{part}'", () => Pods.Any(pod => pod.Warning.Contains(part, StringComparison.Ordinal)));

    /// <summary>Waits until a node advises a value that differs from the present one, and returns that value.</summary>
    public string WaitForAdvice(string key, string? present = null)
    {
        var option = $"recovery.{key}=";
        Cluster.WaitUntil($"a node advises {option}", () => FindAdvice() is not null);
        return FindAdvice()!;

        string? FindAdvice() => Pods.SelectMany(pod => pod.Warning.Split(option).Skip(1))
            .Select(rest => rest[..rest.IndexOf(')', StringComparison.Ordinal)])
            .FirstOrDefault(value => value != present);
    }

    /// <summary>Destroys the data of these pods. Their backups stay. Returns the id of their cluster.</summary>
    public string Lose(params Pod[] pods)
    {
        var id = pods[0].Node.View.ClusterId!;
        Cluster.Simulated.ChecksRules = false;
        Cluster.Crash([.. pods.Select(pod => pod.Node)]);
        Array.ForEach(pods, pod => pod.Node.Machine.Wipe());
        return id;
    }

    private void Tick()
    {
        Array.ForEach(Pods, pod => pod.Tick());
        Cluster.Simulated.After(Cluster.Simulated.FeatureRandom.Between(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1)), Tick);
    }
}
