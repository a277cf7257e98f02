using System.Globalization;
using Keva.Node.Placement.Stops;
using Keva.Simulator.World;

namespace Keva.Simulator.Operations;

/// <summary>What Helm and Kubernetes do to the pods of the chart.</summary>
internal sealed class StatefulSetChanges(SimulatedCluster cluster, Fleet fleet, SeededRandom random)
{
    private const int MinPods = 3;
    private const int MaxPods = 6;

    public void Desire(int members) => Array.ForEach(fleet.All, pod => pod.DesiredState = FileFor(members));

    public void MakeOne()
    {
        var change = random.Pick<Action>([Update, Scale, ScaleAndUpdate, DeleteSome, Reinstall]);
        cluster.Log($"the supervisor begins: {change.Method.Name}");
        change();
    }

    private static string FileFor(int members) => string.Create(CultureInfo.InvariantCulture, $"members = {members}");

    private void Update()
    {
        foreach (var pod in Enumerable.Reverse(fleet.Wanted))
        {
            fleet.WaitUntil("all pods are ready", () => fleet.Wanted.All(other => other.IsAvailable));
            fleet.Restart([pod], StopKind.Termination);
        }
    }

    private void Scale() => Scale(meanwhile: static () => { });

    // One helm upgrade with a new replicaCount and a new setting.
    private void ScaleAndUpdate() => Scale(meanwhile: Update);

    private void Scale(Action meanwhile)
    {
        var replicas = random.Between(MinPods, MaxPods);
        cluster.Log($"replicaCount is {replicas}");
        Array.ForEach(fleet.All, pod => pod.IsWanted = pod.Machine.Number <= replicas);
        Array.ForEach(fleet.All[replicas..], pod => pod.Terminate());

        // The kubelet updates the file of a running pod only after a while.
        Array.ForEach(fleet.All, pod => pod.DesiredStateAtStart = FileFor(replicas));
        var arrivesAt = cluster.World.Now + random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15));
        cluster.After(arrivesAt - cluster.World.Now, () => Desire(replicas));
        meanwhile();
        fleet.WaitUntil("the desired state arrives", () => cluster.World.Now > arrivesAt);
    }

    // Machines are drained together. Deleting all pods would ask for a shutdown.
    private void DeleteSome()
    {
        var pods = fleet.Shuffle(fleet.Wanted);
        fleet.Restart(pods[..random.Between(2, pods.Length - 1)], StopKind.Termination);
    }

    private void Reinstall() => fleet.ShutDown(pod => pod.Terminate());
}
