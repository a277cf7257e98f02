using System.Text;
using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Raft.Messages;
using Keva.Simulator.Caches;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rollbacks;

/// <summary>
/// Rolls a machine back twice: first beside a leader that knows better, and then so that the machine forms a majority with a lagging node.
/// Each time, exactly one node must go into quarantine, and an operator replaces that node.
/// </summary>
internal sealed class RollbackRun(SimulatedCluster cluster, RollbackPlan plan, SeededRandom random)
{
    // Long enough for elections, and for the leadership of the space to reach its preferred node.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly RetryingClient client = new(cluster, random.Fork());
    private readonly byte[] key = Encoding.UTF8.GetBytes(plan.IsInSpace ? "space/key" : "key");

    private SingleNodeFaults Faults => new(cluster, terminal, random);

    public void Run()
    {
        cluster.ChecksRules = false;
        Faults.StartAll();
        Settle();
        var isCreated = terminal.Change(Faults.AnyNode, "create a space", services =>
            services.Spaces.CreateAsync([.. "space/"u8], force: true, movesKeys: false, Space.DefaultReplicas));
        Require(isCreated, "procedures end", $"the space cannot be created");
        Settle();
        RollBackFollower();
        SplitHistory();
    }

    private void RollBackFollower()
    {
        var old = cluster.Running.First(one => !one.IsLeader && one.Spaces.Replicas.All(replica => replica.View.Leader != one.Id)).Machine;
        var rollBack = old.CopyDisk();
        Write(random.Between(1, 30));
        cluster.World.Execute(() => cluster.Crash(old));
        rollBack();
        Write(random.Pick([0, 3, 100]));
        ExpectQuarantine(old, QuarantineReason.OldDirectory);
    }

    private void SplitHistory()
    {
        var lagging = random.Pick(cluster.Machines);
        var old = random.Pick(cluster.Machines.Except([lagging]).ToArray());
        var intact = cluster.Machines.Except([lagging, old]).Single();
        cluster.World.Execute(() => cluster.Crash(lagging));
        cluster.World.AdvanceBy(SettleTime);
        var rollBack = old.CopyDisk();
        Write(random.Between(1, 30));
        cluster.World.Execute(random.Pick<Action>([() => cluster.Crash(intact), intact.Process!.Host.Pause]));
        cluster.World.Execute(() => cluster.Crash(old));
        rollBack();
        cluster.World.Execute(() => Array.ForEach([old, lagging], cluster.Start));
        Write(random.Pick([1, 10, 100]));
        ExpectQuarantine(intact, QuarantineReason.HistoryDiffers);
    }

    private void ExpectQuarantine(SimulatedMachine machine, QuarantineReason reason)
    {
        machine.DeservedQuarantine = Quarantine.For(reason);
        cluster.World.Execute(machine.Process is { } paused ? paused.Resume : () => cluster.Start(machine));
        cluster.World.AdvanceBy(SettleTime);
        CheckQuarantine(machine);
        Write(1);

        // No leader can repeat the proof now, and only the node in quarantine could complete a majority.
        var absent = random.Pick(cluster.Machines.Except([machine]).ToArray());
        cluster.World.Execute(() => cluster.Machines.ToList().ForEach(cluster.Crash));
        cluster.World.Execute(() => cluster.Machines.Except([absent]).ToList().ForEach(cluster.Start));
        cluster.World.AdvanceBy(SettleTime);
        Require(!cluster.Running.Any(process => process.IsLeader), "a node in quarantine does not vote", $"{machine.Name} has voted");
        CheckQuarantine(machine);

        cluster.World.Execute(() => cluster.Crash(machine));
        machine.Wipe();
        cluster.World.Execute(() => Array.ForEach([absent, machine], cluster.Start));
        Settle();
    }

    private void CheckQuarantine(SimulatedMachine machine)
    {
        foreach (var process in cluster.Running)
        {
            var steps = new HealthAdvice(process.Views.Evaluate().Overall).Steps.ToArray();
            Require(
                steps[0] == machine.DeservedQuarantine!.StepFor(machine.Name),
                "all nodes report a contradicting directory",
                $"{process} advises: {string.Join("; ", steps)}");
        }

        foreach (var read in new[] { "key", "space/key" })
        {
            ReadOutcome? outcome = null;
            cluster.World.Execute(() => machine.Process!.TryCall(
                store => store.GetAsync(Encoding.UTF8.GetBytes(read), ReadConsistency.Stale), answer => outcome = answer));
            terminal.Await("the read is answered", () => outcome is not null);
            Require(
                outcome is { Error: not null } && !machine.Process!.IsReady,
                "a node in quarantine does not serve",
                $"{machine.Name} serves {read}");
        }
    }

    private void Settle()
    {
        terminal.Await("all nodes are ready", Faults.AreAllReady);
        cluster.World.AdvanceBy(SettleTime);
        var problems = cluster.Running.SelectMany(process => new HealthAdvice(process.Views.Evaluate().Overall).Problems).ToArray();
        Require(problems.Length == 0, "the advice leads to a healthy cluster", $"{string.Join("; ", problems)}");
    }

    private void Write(int count)
    {
        for (; count > 0; count--)
        {
            var isDone = false;
            cluster.World.Execute(() => client.Send(Transaction.Of(TransactionStep.Set(key, key)), _ => isDone = true));
            terminal.Await("the majority serves", () => isDone);
        }

        // Every running node acknowledges the writes, and learns of their commit.
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(1));
    }
}
