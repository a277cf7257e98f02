using System.Globalization;
using Keva.Node.Membership.Stops;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>What Helm and Kubernetes do to the pods of the chart.</summary>
internal sealed class StatefulSetChanges(SimulatedCluster cluster, Fleet fleet, SeededRandom random)
{
    public const int MaxPods = 6;

    private const int MinPods = 3;

    private int members;

    /// <summary>The lines of the desired state that order a recovery.</summary>
    public string Order { get; set; } = "";

    private string File => string.Create(CultureInfo.InvariantCulture, $"members = {members}\n{Order}");

    /// <summary>Sets <c>replicaCount</c>. The kubelet updates the file of each running pod only after a while.</summary>
    public void Apply(int replicas, TimeSpan maxDelay)
    {
        cluster.Log($"the supervisor sets replicaCount to {replicas}; {Order.ReplaceLineEndings("; ")}");
        var shrinks = replicas < members;
        members = replicas;
        foreach (var pod in fleet.All[..MaxPods])
        {
            pod.IsWanted = pod.Machine.Number <= replicas;
            pod.DesiredStateAtStart = File;
            cluster.After(random.Between(TimeSpan.Zero, maxDelay), () => pod.DesiredState = File);
        }

        Array.ForEach(fleet.All[replicas..], pod => pod.Terminate());
        if (shrinks)
        {
            fleet.WantedPods.OnScaledDown();
        }
    }

    public void MakeOne()
    {
        var change = random.Pick<Action>([OnlyUpdate, Scale, ScaleAndUpdate, ShrinkToOne, ShrinkWithPodDown, DeleteSome, Reinstall]);
        cluster.Log($"the supervisor begins: {change.Method.Name}");
        change();
    }

    public void ScaleTo(int replicas, Action? meanwhile = null)
    {
        var maxDelay = TimeSpan.FromSeconds(random.Pick([5, 15, 15, 80]));
        var arrivesAt = cluster.World.Now + maxDelay;
        Apply(replicas, maxDelay);
        meanwhile?.Invoke();
        fleet.WaitUntil("the desired state arrives", () => cluster.World.Now > arrivesAt);
    }

    private void Update()
    {
        foreach (var pod in Enumerable.Reverse(fleet.Wanted))
        {
            fleet.WaitUntil("all pods are ready", () => fleet.Wanted.All(other => other.IsAvailable));
            fleet.Restart([pod], StopKind.Termination);
        }
    }

    private void OnlyUpdate() => fleet.KeptVotes.Around(Update);

    private void Scale() => ScaleAndDrain(random.Between(MinPods, MaxPods));

    // The machine of the highest pod may be drained before the older pods have the new file.
    private void ScaleAndDrain(int replicas) => ScaleTo(replicas, meanwhile: () =>
    {
        if (random.Chance(0.7))
        {
            fleet.WaitUntil("all pods are ready", () => fleet.Wanted.All(pod => pod.IsAvailable));
            fleet.Restart([fleet.Wanted[^1]], StopKind.Termination);
        }
    });

    // One helm upgrade with a new replicaCount and a new setting.
    private void ScaleAndUpdate() => ScaleTo(random.Between(MinPods, MaxPods), meanwhile: Update);

    // If the remaining pod is down for long, the others take that for an uninstall. So the manual asks for a healthy cluster.
    private void ShrinkToOne()
    {
        fleet.Faults.End();
        fleet.WaitUntil("the cluster is healthy", () => fleet.Operator.IsHealthy);
        ScaleTo(1, meanwhile: random.Chance(0.7) ? Update : null);
        fleet.WaitUntil("one pod is the cluster", () => cluster.Running.Count() == 1 && fleet.Operator.IsHealthy);
        ScaleTo(random.Between(MinPods, MaxPods));
        fleet.WaitUntil("the cluster has grown", () => fleet.Operator.IsHealthy);
        cluster.World.Execute(() => fleet.Faults.Start(cluster.Plan.Operations!.FaultInterval));
    }

    // The surplus pods must end before Kubernetes loses its patience, although a remaining pod is down.
    private void ShrinkWithPodDown()
    {
        ScaleAndDrain(5);
        fleet.WaitUntil("the cluster has five members", () => fleet.Operator.IsHealthy);
        var down = random.Pick(fleet.All[..MinPods]);
        fleet.Faults.KeepDown(down);
        cluster.World.AdvanceBy(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15)));
        ScaleTo(MinPods);
        fleet.WaitUntil("the surplus pods end", () => fleet.All.All(pod => pod.IsWanted || !pod.Machine.IsRunning));
        down.HeldUntil = TimeSpan.Zero;
    }

    // Machines are drained together. Deleting all pods would ask for a shutdown.
    private void DeleteSome()
    {
        var pods = fleet.Shuffle(fleet.Wanted);
        fleet.KeptVotes.Around(() => fleet.Restart(pods[..random.Between(2, pods.Length - 1)], StopKind.Termination));
    }

    private void Reinstall() => fleet.ShutDown(pod => pod.Terminate());
}
