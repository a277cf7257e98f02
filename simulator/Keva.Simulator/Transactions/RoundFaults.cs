using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store.Commands;
using Keva.Store.Rounds;

namespace Keva.Simulator.Transactions;

/// <summary>Lets faults begin right after a step of a round, and repeats some steps later, as a deposed coordinator would.</summary>
internal sealed class RoundFaults(SimulatedCluster cluster, OperatorTerminal terminal, SingleNodeFaults nodes, SeededRandom random)
{
    private RoundCommand? lastStep;
    private SimulatedProcess? lastLeader;

    private SimulatedProcess Coordinator => cluster.Running.FirstOrDefault(process => process.IsLeader) ?? nodes.AnyNode;

    /// <param name="leader">The process that has committed the step.</param>
    public void On(uint group, Transaction step, SimulatedProcess leader)
    {
        (lastStep, lastLeader) = (RoundCommand.In(step), leader);
        if (random.Chance(0.02))
        {
            var late = new ClientWrite(Transaction.Of(step.Then[0] with { Value = step.Then[0].Value.ToArray() }), WriteRouting.Forward);
            cluster.After(
                random.Spread(TimeSpan.FromMilliseconds(2), TimeSpan.FromSeconds(3)),
                () => random.Pick(cluster.Machines).Process?.SendToGroup(group, late, static _ => { }));
        }
    }

    /// <summary>Returns when the fault is over.</summary>
    public void Inject()
    {
        var awaited = random.Pick([typeof(RoundCommand.Prepare), typeof(RoundCommand.Decide), typeof(RoundCommand.Resolve)]);
        Await(awaited);
        var victim = random.Pick([Coordinator, lastLeader ?? Coordinator, nodes.AnyNode]);
        cluster.Log($"{victim} is ambushed after {awaited.Name}");
        random.Pick<Action<SimulatedProcess>>([nodes.Disturb, nodes.Disturb, nodes.Isolate, CrashWithOthers, FillStore, FillDisks])(victim);
    }

    /// <summary>Keeps a round open or unresolved for a while. All else works, so moves, backups and expiry meet its holds.</summary>
    public void StallRounds(Action meanwhile)
    {
        Await(random.Chance(0.7) ? typeof(RoundCommand.Decide) : typeof(RoundCommand.Prepare));
        cluster.Log("the rounds stall");
        cluster.World.IsBlocked = static (_, actor) => actor.EndsWith("/rounds", StringComparison.Ordinal);
        cluster.After(random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4)), () => cluster.World.IsBlocked = null);
        meanwhile();
        terminal.Await("the stall ends", () => cluster.World.IsBlocked is null);
    }

    private void Await(Type awaited)
    {
        (lastStep, lastLeader) = (null, null);
        if (cluster.World.RunUntil(() => awaited.IsInstanceOfType(lastStep), TimeSpan.FromSeconds(3)))
        {
            cluster.Situations.Count(Situation.FaultInMidRound);
        }
    }

    // Some groups, or all, lose their majority.
    private void CrashWithOthers(SimulatedProcess victim)
    {
        var count = random.Pick([2, 2, 3, cluster.Machines.Count]);
        var crashed = cluster.Machines.OrderBy(machine => machine == victim.Machine ? 0 : random.Fraction()).Take(count).ToList();
        cluster.World.Execute(() => crashed.ForEach(cluster.Crash));
        EndLater(() => crashed.ForEach(cluster.Start));
    }

    private void FillStore(SimulatedProcess victim)
    {
        cluster.Log($"the store of {victim} is full");
        victim.Memory.Budgets = victim.Memory.Budgets with { MaxDataBytes = 1 };
        EndLater(() => victim.Memory.Budgets = cluster.BudgetsOf(victim.Machine));
    }

    private void FillDisks(SimulatedProcess victim)
    {
        var full = cluster.Machines.Where(machine => machine == victim.Machine || random.Chance(0.4)).ToList();
        cluster.Log($"the disks of {string.Join(' ', full.Select(machine => machine.Name))} are full");
        full.ForEach(machine => machine.Journal.IsFull = true);
        EndLater(() => full.ForEach(machine =>
        {
            machine.RepairDisk();
            cluster.Start(machine);
        }));
    }

    private void EndLater(Action end)
    {
        cluster.World.AdvanceBy(random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(7)));
        cluster.World.Execute(end);
        terminal.Await("all nodes are ready", nodes.AreAllReady);
    }
}
