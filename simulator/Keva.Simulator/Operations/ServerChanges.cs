using Keva.Node.Membership.Removals;
using Keva.Node.Membership.Stops;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>What systemd, Ansible and a Kubernetes Deployment do to nodes without a desired state.</summary>
internal sealed class ServerChanges(SimulatedCluster cluster, OperationsPlan plan, Fleet fleet, SeededRandom random)
{
    private const int MinNodes = 3;
    private const int MaxNodes = 6;

    // A stopped voter has lost its vote after this time.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(10);

    public void MakeOne()
    {
        var canRollOut = plan.AllowsRollouts && fleet.Unused.Length >= MaxNodes;
        Action[] changes = [RollOut, RestartInTurn, RestartTogether, StopAll, Scale];
        var change = changes[random.Weighted([canRollOut ? 8 : 0, 1, 2, 1, 2])];
        cluster.Log($"the supervisor begins: {change.Method.Name}");
        change();
    }

    private void RestartInTurn() => fleet.KeptVotes.Around(() =>
    {
        foreach (var node in fleet.Shuffle(fleet.Wanted))
        {
            fleet.Restart([node], random.Pick([StopKind.Restart, StopKind.Termination]));
        }
    });

    // Ansible runs a task on all hosts at once.
    private void RestartTogether() => fleet.KeptVotes.Around(() => fleet.Restart(fleet.Wanted, StopKind.Termination));

    private void StopAll() => fleet.ShutDown(random.Chance(0.5) ? fleet.Signal : node => node.Terminate(StopKind.Shutdown));

    private void Scale()
    {
        var size = DrawSize();
        while (fleet.Wanted.Length < size && fleet.Unused.Length > 0)
        {
            fleet.AddNode();
        }

        foreach (var node in fleet.Shuffle(fleet.Wanted).Skip(size))
        {
            Leave(node);
        }
    }

    // The operator repeats keva cluster leave until it succeeds. One of three voters needs --yes, although a learner will get its vote.
    private void Leave(SupervisedNode node)
    {
        fleet.Operator.Removed.Add(node);
        var request = new RemoveMember(Name: null, OnlyIfFailed: false, Force: plan.Voters == MinNodes);
        fleet.WaitUntil($"{node} leaves", () => node.IsAvailable && fleet.Operator.Ask(node.Machine.Process!, request) is null);
        node.IsWanted = false;
        fleet.Signal(node);
    }

    /// <summary>Replaces all nodes by nodes with new names. The new cluster may have another size.</summary>
    private void RollOut()
    {
        var old = new Queue<SupervisedNode>(fleet.Shuffle(fleet.Wanted));
        var hasSpaces = plan.Keys != KeyPlacement.MainGroup;
        var size = !hasSpaces && random.Chance(0.25) ? DrawSize() : Math.Min(old.Count, MaxNodes);
        var surge = hasSpaces || random.Chance(0.6) ? 1 : random.Between(2, size);
        var isOrdinary = surge == 1 && size == old.Count && plan is { FaultInterval: null, Zones: "" } && fleet.Operator.IsHealthy;
        cluster.Log($"the rollout goes from {old.Count} to {size} nodes, with {surge} at once");
        var added = 0;
        while (old.Count > 0 || added < size)
        {
            while (added < size && old.Count + added < size + surge)
            {
                fleet.AddNode();
                added++;
            }

            fleet.WaitUntil("the new nodes are ready", () => fleet.Wanted.All(node => node.IsAvailable));

            // The manual shrinks a cluster one node at a time.
            var surplus = old.Count + added - size;
            var waitsForExit = surplus > surge || (hasSpaces && random.Chance(0.5));
            for (var count = 0; count < Math.Min(surplus, waitsForExit ? 1 : surge) && old.Count > 0; count++)
            {
                Retire(old.Dequeue(), waitsForExit, asksStatus: surplus > surge);
            }
        }

        if (isOrdinary && !hasSpaces)
        {
            cluster.World.AdvanceBy(SettleTime);
            var health = fleet.Wanted[0].Machine.Process!.Views.Current.Health;
            Require(health.Spare > 0, "after a rollout, the cluster survives a failure", $"{health}");
        }
    }

    private void Retire(SupervisedNode node, bool waitsForExit, bool asksStatus)
    {
        var kills = waitsForExit && random.Chance(1.0 / 3);
        if (kills || asksStatus)
        {
            fleet.WaitUntil($"status lets {node} stop", () => fleet.Operator.MayStop(node));
        }

        node.IsWanted = false;
        cluster.Counts.Replacements++;
        if (kills)
        {
            fleet.Kill(node);
            return;
        }

        fleet.Signal(node);
        if (waitsForExit)
        {
            fleet.WaitUntil($"{node} exits", () => !node.Machine.IsRunning || node.IsWanted);
        }
    }

    private int DrawSize() => random.Between(MinNodes, MaxNodes);
}
