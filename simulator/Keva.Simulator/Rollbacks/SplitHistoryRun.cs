using System.Text;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Raft.Roles;
using Keva.Simulator.Caches;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Rules;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rollbacks;

/// <summary>
/// Copies a disk at any moment around the crash of another node: before, during or after the election. The copy and the crashed node then
/// write a second history, often in the same terms. When the intact node returns, the two histories must not mix.
/// </summary>
internal sealed class SplitHistoryRun(SimulatedCluster cluster, RollbackPlan plan, SeededRandom random)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ReadInterval = TimeSpan.FromMilliseconds(2);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly RetryingClient client = new(cluster, random.Fork());
    private readonly byte[] key = Encoding.UTF8.GetBytes(plan.IsInSpace ? "space/key" : "key");
    private GroupId space;

    private SingleNodeFaults Faults => new(cluster, terminal, random);

    private GroupId Group => plan.IsInSpace ? space : GroupId.Zero;

    public void Run()
    {
        Found();
        var leader = cluster.Running.Single(process => process.PartOf(Group)!.Value.Core.Role == RoleKind.Leader).Machine;
        var lagging = random.Chance(0.8) ? leader : random.Pick(cluster.Machines);
        var old = random.Pick(cluster.Machines.Except([lagging]).ToArray());
        var intact = cluster.Machines.Except([lagging, old]).Single();
        var rollBack = CopyAroundCrash(old, lagging);
        Write(random.Between(1, 30), "first");
        cluster.World.Execute(random.Pick<Action>([() => cluster.Crash(intact), intact.Process!.Host.Pause]));
        cluster.World.Execute(() => cluster.Crash(old));

        rollBack();
        cluster.World.Execute(() => Array.ForEach([old, lagging], cluster.Start));
        Write(random.Pick([1, 10, 40, 200]), "second");
        Meet(intact, old, lagging);
    }

    private static string? ValueIn(StateMachine state, byte[] key) =>
        state.TryGet(key, out var record) ? Encoding.UTF8.GetString(record.Value.Span) : null;

    private void Found()
    {
        cluster.ChecksRules = false;
        Faults.StartAll();
        terminal.Await("all nodes are ready", Faults.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        var isCreated = terminal.Change(Faults.AnyNode, "create a space", services =>
            services.Spaces.CreateAsync([.. "space/"u8], force: true, movesKeys: false, Space.DefaultReplicas));
        Require(isCreated, "procedures end", $"the space cannot be created");
        cluster.World.AdvanceBy(SettleTime);
        space = new GroupId(Faults.AnyNode.Spaces.Table.All.Single().Group);
        Write(random.Pick([0, 3, 100]), "common");
    }

    private Action CopyAroundCrash(SimulatedMachine copied, SimulatedMachine crashing)
    {
        // An election takes only milliseconds, so most random times would miss it.
        var term = copied.Process!.PartOf(Group)!.Value.Core.Term;
        var early = copied.CopyDisk();
        cluster.World.Execute(() => cluster.Crash(crashing));
        if (random.Chance(0.4))
        {
            return early;
        }

        cluster.World.RunUntil(() => copied.Process.PartOf(Group)!.Value.Core.Term > term, random.Between(TimeSpan.Zero, SettleTime));
        cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMicroseconds(10), TimeSpan.FromMilliseconds(100)));
        return copied.CopyDisk();
    }

    /// <summary>The intact node returns. If the others restart, any of the three may win the election.</summary>
    private void Meet(SimulatedMachine intact, params SimulatedMachine[] others)
    {
        cluster.Histories = new HistoryRules();
        var restarting = others.Where(_ => random.Chance(0.5)).ToList();
        cluster.World.Execute(() => restarting.ForEach(cluster.Crash));
        cluster.World.Execute(() => restarting.ForEach(cluster.Start));
        cluster.World.AdvanceBy(random.Pick([TimeSpan.Zero, SettleTime]));
        cluster.World.Execute(intact.Process is { } paused ? paused.Resume : () => cluster.Start(intact));
        ReadUntil(intact.Process!, cluster.World.Now + SettleTime);
        cluster.World.AdvanceBy(2 * SettleTime);

        Array.ForEach([GroupId.Zero, space], group => HistoryRules.CheckStates([.. cluster.Running], group));
        Require(
            cluster.Running.Any(process => process.Views.Current.Quarantine is not null),
            "a split history is reported",
            $"no node is in quarantine, although {intact.Name} has acknowledged writes that the others lack");
    }

    private void ReadUntil(SimulatedProcess reader, TimeSpan end)
    {
        if (cluster.World.Now < end && reader.Views.Current.Quarantine is null)
        {
            var isSent = reader.TryCall(store => store.GetAsync(key), outcome => cluster.After(TimeSpan.Zero, () => OnRead(outcome)));
            if (!isSent)
            {
                OnRead(default);
            }
        }

        void OnRead(ReadOutcome outcome)
        {
            var leader = cluster.Running.FirstOrDefault(process => process.Id == reader.PartOf(Group)?.Core.Leader)?.PartOf(Group);
            if (outcome is { Error: null, Found: true } && leader is { State: var state } && ValueIn(state, key) == "second")
            {
                var value = Encoding.UTF8.GetString(outcome.Value.Span);
                cluster.Guard(() => Require(value == "second", HistoryRules.Name, $"{reader} reads '{value}' through another leader"));
            }

            cluster.After(ReadInterval, () => ReadUntil(reader, end));
        }
    }

    private void Write(int count, string value)
    {
        for (; count > 0; count--)
        {
            var isDone = false;
            var write = Transaction.Of(TransactionStep.Set(key, Encoding.UTF8.GetBytes(value)));
            cluster.World.Execute(() => client.Send(write, _ => isDone = true));
            terminal.Await("the majority serves", () => isDone);
        }

        // Every running node acknowledges the writes, and learns of their commit.
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(1));
    }
}
