using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>
/// A run in which a cluster gets a history, suffers a <see cref="LossScenario"/>, and then has its keys checked.
/// </summary>
internal sealed class LossRun : IRepairObserver
{
    private const int KeysWithPrefix = 10;
    private const string SpacePrefix = "s/";

    private static readonly string[] Moving = ["a/", "b/"];

    private readonly SimulatedCluster cluster;
    private readonly LossPlan plan;
    private readonly SeededRandom random;
    private readonly OperatorTerminal terminal;
    private readonly KeyLedger[] keys;
    private readonly LossChecker checker;
    private readonly LedgerClient client;
    private readonly List<SimulatedMachine> forgotten = [];
    private byte[]? backup;

    // No client overwrites these keys, so they show how the repair has ended their round.
    private KeyLedger[] heldAtLoss = [];

    public LossRun(SimulatedCluster cluster, LossPlan plan, SeededRandom random)
    {
        (this.cluster, this.plan, this.random) = (cluster, plan, random);
        string[] prefixes = [.. Moving, "main/", SpacePrefix];
        var names = prefixes.SelectMany(prefix => Enumerable.Range(0, KeysWithPrefix).Select(number => $"{prefix}{number}"));
        keys = [.. names.Select((name, number) => new KeyLedger(name, number))];
        terminal = new OperatorTerminal(cluster);
        checker = new LossChecker(keys);
        client = new LedgerClient(cluster, checker.CheckWrites, random.Fork()) { Keys = keys };
    }

    private SimulatedProcess AnyNode => random.Pick(cluster.Running.ToArray());

    // Without the rules, only the nodes know what is committed.
    private SpaceTable Table => cluster.ChecksRules
        ? cluster.Rules.Spaces.Table
        : cluster.Running.MaxBy(process => process.State?.AppliedIndex)!.Spaces.Table;

    public void Run()
    {
        cluster.Network.MakeReliable();
        Found();
        cluster.World.Execute(client.Start);
        if (plan.Backup != BackupOrigin.Own)
        {
            BeginAgainAfterBackup();
        }

        cluster.World.AdvanceBy(TimeSpan.FromSeconds(3));
        RunScenario();
        client.Stop();
        terminal.Await("the last writes end", () => client.IsIdle);
        foreach (var key in keys)
        {
            checker.Check(key, Read(key));
        }

        CheckRounds();
        if (backup is not null)
        {
            checker.CheckRestore(terminal.Run("reading the backup", FindRestoredRevisionAsync));
        }
    }

    public void OnPlan(RepairPlan plan) => checker.OnPlan(plan);

    public void OnPlanDone()
    {
        if (TryResumeWrites() && random.Chance(0.5))
        {
            Remember();
        }
    }

    public void OnGivenUp(string group) => checker.OnGivenUp(group);

    public void OnNeverFound(string node) => checker.OnNeverFound(node);

    private void Found()
    {
        foreach (var machine in cluster.Machines)
        {
            machine.RepairDisk();
            cluster.World.Execute(() => cluster.Start(machine));
        }

        terminal.Await("all nodes are ready", AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        if (plan.HasSpace)
        {
            terminal.Change(AnyNode, "create a space", services => services.Spaces.CreateAsync(
                Encoding.UTF8.GetBytes(SpacePrefix), force: true, movesKeys: false, Space.DefaultReplicas));
        }
    }

    /// <summary>Replaces the cluster with a new one. The old logs grow long first, so that the backup looks newer than a replica.</summary>
    private void BeginAgainAfterBackup()
    {
        client.Keys = plan.Backup == BackupOrigin.Ancestor
            ? keys
            : [.. keys.Select((key, number) => new KeyLedger($"{key.Key}-other", keys.Length + number))];
        Spread(Moving[0], parts: random.Between(1, 2));
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(30));
        client.Keys = [];
        terminal.Await("the old cluster is idle", () => client.IsIdle && Table.StoredLayout is null or { IsSettled: true });
        BackUp();
        Require(backup is not null, "procedures end", $"an idle cluster sends no backup");
        cluster.ChecksRules = false;
        foreach (var machine in cluster.Machines)
        {
            cluster.World.Execute(() => cluster.Crash(machine));
            machine.Wipe();
        }

        cluster.World.AdvanceBy(TimeSpan.FromMinutes(5));
        Found();
        var isFilled = plan.Backup != BackupOrigin.Ancestor || terminal.Change(AnyNode, "restore the backup", async services =>
        {
            using var file = OpenBackup();
            var description = await file.BeginAsync(CancellationToken.None);
            return await services.Restore.RestoreAsync(file, description, force: false, CancellationToken.None);
        });
        Require(isFilled, "procedures end", $"an empty cluster refuses a backup");
        client.Keys = keys;
    }

    private BackupReader OpenBackup() => new(new MemoryStream(backup!), "the backup");

    private async Task<long> FindRestoredRevisionAsync()
    {
        using var file = OpenBackup();

        // The clocks of the nodes differ a little from the operator's.
        var node = new RestoredNode("restored", cluster.Machines[0].Node, new ClusterId(1), terminal.Clock.GetUtcNow().AddMinutes(2));
        return new ClusterRestore(file, await file.BeginAsync(CancellationToken.None), node).Revision;
    }

    private void RunScenario()
    {
        var scenarios = new RemovalScenarios(cluster, terminal, random.Fork());
        switch (plan.LossScenario)
        {
            case LossScenario.RemovalsBesideFounding:
                scenarios.RemoveBesideFounding();
                break;
            case LossScenario.RemovalWithoutMajority:
                scenarios.RemoveWithoutMajority();
                break;
            default:
                MakeHistory();
                Repair(Lose());
                ReplaceLostNodes();
                break;
        }
    }

    private bool AreAllReady() => cluster.Machines.All(machine => machine.Process is { IsReady: true });

    /// <summary>Keys move, a backup is taken, and a node stops early, in any order.</summary>
    private void MakeHistory()
    {
        var parts = random.Between(1, plan.Nodes);
        List<Action> events = plan.BeginsWithStaleNode
            ? [() => Spread(Moving[0], parts), StopOneNode, () => Spread(Moving[1], parts)]
            : [.. Enumerable.Repeat(() => Move(parts), plan.Moves)];
        if (plan.Backup == BackupOrigin.Own && random.Chance(0.7))
        {
            events.Insert(random.Between(0, events.Count), BackUp);
        }

        if (!plan.BeginsWithStaleNode && random.Chance(0.7))
        {
            events.Insert(random.Between(events.Count / 2, events.Count), StopOneNode);
        }

        foreach (var next in events)
        {
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(8)));
            next();
        }

        if (random.Chance(0.5)
            && cluster.World.RunUntil(() => Table.StoredLayout?.Slice is not null, TimeSpan.FromSeconds(5)))
        {
            cluster.Situations.Count(Situation.LossInMidMove);
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(200)));
            return;
        }

        cluster.World.AdvanceBy(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(5)));
        if (cluster.ChecksRules && cluster.Rules.Store.State.Rounds.Counter.Open is > 0 and var round)
        {
            StallRound(round);
        }
    }

    /// <summary>Stops a round before or after its decision, and gives the logs time to reach all replicas.</summary>
    private void StallRound(long round)
    {
        Func<bool> hasBegun = random.Chance(0.7)
            ? () => cluster.Rules.Store.State.Rounds.Counter.Open > round
            : () => cluster.Rules.Spaces.States.Any(state => state.Rounds.Hold is not null);
        if (cluster.World.RunUntil(hasBegun, TimeSpan.FromSeconds(3)))
        {
            cluster.Situations.Count(Situation.LossInMidRound);
            cluster.World.IsBlocked = static (_, actor) => actor.EndsWith("/rounds", StringComparison.Ordinal);
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(300)));
            cluster.World.IsBlocked = null;
        }
    }

    private void Move(int parts)
    {
        var prefix = random.Pick(Moving);
        switch (random.Below(10))
        {
            case < 2:
                terminal.Change(AnyNode, $"unspread {prefix}", async services =>
                    (await services.Layouts.UnspreadAsync(prefix, isDryRun: false)).Failure);
                break;
            case < 4:
                terminal.Change(AnyNode, $"move {prefix} into a space", services =>
                    services.Layouts.MoveIntoSpaceAsync(prefix, Space.DefaultReplicas));
                break;
            default:
                Spread(prefix, parts);
                break;
        }
    }

    private void Spread(string prefix, int parts) => terminal.Change(AnyNode, $"spread {prefix}", async services =>
        (await services.Layouts.SpreadAsync(new SpreadRequest { Prefix = prefix, Parts = parts, Force = true })).Failure);

    private void StopOneNode() => cluster.World.Execute(() => cluster.Crash(AnyNode.Machine));

    private void BackUp()
    {
        var onSuccess = checker.BeginBackup();
        var node = AnyNode;
        backup = terminal.Ask(node, "a backup", services => services.BackUpAsync(node.Host.TimeProvider));
        cluster.Log(backup is null ? "the backup fails" : "a backup is taken");
        if (backup is not null)
        {
            onSuccess();
        }
    }

    /// <summary>All machines lose power, and some lose their disks. Returns the others.</summary>
    private SimulatedMachine[] Lose()
    {
        // The operator thinks of the first survivor. Often that is the node which has stopped early.
        var (lead, minimum) = plan.BeginsWithStaleNode ? (1, 2) : (0.3, backup is not null && random.Chance(0.3) ? 0 : 1);
        var machines = cluster.Machines.OrderBy(machine => random.Fraction() + (machine.IsRunning ? lead : 0)).ToArray();
        var survivors = machines[..random.Between(minimum, machines.Length - 1)];
        var table = Table;
        client.Keys = [];
        cluster.World.Execute(() => Array.ForEach(machines, cluster.Crash));
        cluster.ChecksRules = false;
        cluster.Log($"the survivors are {string.Join(' ', survivors.Select(one => one.Name))}");
        cluster.World.AdvanceBy(random.Between(TimeSpan.FromMinutes(1), TimeSpan.FromHours(1)));
        Array.ForEach(machines[survivors.Length..], machine => machine.Wipe());
        var replicas = new List<(string Node, string Group, StateMachine State)>();
        foreach (var machine in survivors)
        {
            using var node = terminal.Run("reading a survivor", () => StoppedNode.OpenAsync(new SimulatedDirectory(cluster, machine)));
            replicas.AddRange(node.States.Select(replica => (machine.Name, replica.Name, replica.State)));
        }

        checker.OnLoss(table, replicas);
        heldAtLoss = [.. keys.Where(key => replicas.Exists(replica => replica.State.Rounds.Hold?.Contains(key.Bytes) == true))];
        return survivors;
    }

    private void Repair(SimulatedMachine[] survivors)
    {
        forgotten.AddRange(survivors.Skip(1).Where(_ => plan.BeginsWithStaleNode || random.Chance(plan.ForgetRate)));
        var repair = new RepairOperator(cluster, terminal, backup, forgotten, this, random.Fork());
        foreach (var machine in survivors.Except(forgotten).Where(_ => random.Chance(0.5)))
        {
            cluster.World.Execute(() => cluster.Start(machine));
        }

        cluster.World.AdvanceBy(TimeSpan.FromSeconds(3));
        do
        {
            repair.Run();
            TryResumeWrites();
            checker.CheckNumbers(Leader().Spaces.Table);
        }
        while (Remember());
    }

    /// <summary>Clients return as soon as a node leads. They leave half of the keys alone, which show what the repair has kept.</summary>
    private bool TryResumeWrites()
    {
        if (!cluster.World.RunUntil(() => cluster.Running.Any(process => process.IsLeader), TimeSpan.FromSeconds(3)))
        {
            return false;
        }

        client.Keys = [.. keys.Where((_, index) => index % 2 == 0).Except(heldAtLoss)];
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        return true;
    }

    /// <summary>Lets the operator think of a forgotten survivor. Returns false if there is none.</summary>
    private bool Remember()
    {
        if (forgotten is not [var late, ..])
        {
            return false;
        }

        cluster.Log($"{late.Name} turns up");
        cluster.Situations.Count(Situation.SurvivorTurnedUpLate);
        return forgotten.Remove(late);
    }

    private void ReplaceLostNodes()
    {
        cluster.JoinTarget = Leader().Machine;
        foreach (var machine in cluster.Machines.Where(machine => !machine.IsRunning))
        {
            machine.MustJoin = true;
            cluster.World.Execute(() => cluster.Start(machine));
        }

        terminal.Await("all nodes are ready after the repair", AreAllReady);
        terminal.Await(
            "the move ends", () => cluster.Running.All(process => process.Spaces.Table.StoredLayout is null or { IsSettled: true }));
    }

    private SimulatedProcess Leader()
    {
        terminal.Await("a node leads", () => cluster.Running.Any(process => process.IsLeader));
        return cluster.Running.First(process => process.IsLeader);
    }

    // A group with an old hold cannot vote.
    private void CheckRounds()
    {
        var deletion = new Transaction([], [.. keys.Select(key => TransactionStep.Delete(key.Bytes))], []);
        var outcomes = new List<WriteOutcome>();
        for (var attempt = 0; outcomes is not [.., { Error: null }]; attempt++)
        {
            Require(attempt < 5, "no key stays held after a repair", $"{outcomes[^1].Error?.Message}");
            cluster.World.AdvanceBy(attempt * TimeSpan.FromSeconds(1));
            var node = Leader();
            cluster.World.Execute(() => node.TryCall(store => store.TransactAsync(deletion), outcomes.Add));
            terminal.Await("a transaction with all keys", () => outcomes.Count > attempt);
        }
    }

    private ReadOutcome Read(KeyLedger key)
    {
        ReadOutcome? read = null;
        var isAsking = false;
        for (var attempt = 0; read is not { Error: null }; attempt++)
        {
            Require(attempt < 10, "every key serves after a repair", $"{key.Key}: {read?.Error?.Message}");
            cluster.World.AdvanceBy(attempt * TimeSpan.FromSeconds(1));
            var node = Leader();
            isAsking = true;
            cluster.World.Execute(() => node.TryCall(store => store.GetAsync(key.Bytes), outcome => (read, isAsking) = (outcome, false)));
            terminal.Await($"a read of {key.Key}", () => !isAsking);
        }

        return read.Value;
    }
}
