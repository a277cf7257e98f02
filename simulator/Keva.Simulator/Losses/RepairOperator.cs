using System.Globalization;
using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Membership.Removals;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>
/// Repeats <c>keva cluster repair</c>, and does what it says, until nothing needs a repair. Each step is the product's own code.
/// </summary>
/// <param name="backup">Null if there is no backup.</param>
internal sealed class RepairOperator(SimulatedCluster cluster, OperatorTerminal terminal, byte[]? backup, SeededRandom random)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxStep = TimeSpan.FromMilliseconds(60);

    private ClusterId recovered;
    private SurvivingNode[] survivors = [];

    /// <summary>The stopped survivors that the operator does not think of.</summary>
    public required List<SimulatedMachine> Forgotten { private get; init; }

    /// <summary>Called when the operator has read a plan, and begins to carry it out.</summary>
    public Action<RepairPlan>? OnPlan { private get; init; }

    /// <summary>Learns which keys and survivors the operator gives up.</summary>
    public LossChecker? Checker { private get; init; }

    /// <summary>Called after each plan that was carried out.</summary>
    public Action? OnRound { private get; init; }

    // A script has no plan. Its operator neither prefers a backup nor interrupts a step.
    private LossPlan? Habits => cluster.Plan.Loss;

    private double InterruptionRate => Habits?.InterruptionRate ?? 0;

    public void Run()
    {
        var (began, acted) = (cluster.World.Now, cluster.World.Now);
        while (Plan() is { Plan.Steps.Count: > 0 } next)
        {
            var steps = string.Join(", ", next.Plan.Steps.Select(Describe));
            Require(cluster.World.Now - began < MaxWait, "a repair ends", $"the plan is still: {steps}");
            if (!next.Plan.Steps.Any(step => step is RepairStep.Wait) || cluster.World.Now - acted > SettleTimeout)
            {
                cluster.Log($"the operator takes the steps: {steps}");
                cluster.Log(string.Join(", ", next.Plan.Sources.Select(source => $"'{source.Group}' from {source.Kind} {source.Node}")
                    .Concat(next.Plan.Losses.Select(loss => $"{loss.Kind} '{loss.Group}' on {loss.Node}"))));
                OnPlan?.Invoke(next.Plan);
                CheckForeignBackup(next.Plan);
                if (next.Plan.Steps.All(step => Take(step, next.Leader)))
                {
                    OnRound?.Invoke();
                }

                acted = cluster.World.Now;
            }

            cluster.World.AdvanceBy(PollInterval);
        }
    }

    /// <summary><c>keva cluster recover</c>. Returns false if the command is interrupted.</summary>
    public bool Recover(SimulatedMachine machine)
    {
        recovered = new ClusterId((ulong)random.NextId());
        return ChangeDirectory(machine, Situation.ClusterRecovered, async directory =>
        {
            using var stopped = await StoppedNode.OpenAsync(directory);
            await stopped.RecoverAsync(recovered, terminal.Clock.GetUtcNow());
        });
    }

    /// <summary><c>keva cluster recover --into</c>. Returns false if the command is interrupted.</summary>
    public bool Adopt(SimulatedMachine machine, ClusterId into) =>
        ChangeDirectory(machine, Situation.SurvivorAdopted, directory => SurvivorAdoption.RunAsync(directory, into));

    private static string Describe(RepairStep step) => step switch
    {
        RepairStep.Recover recover => $"recover {recover.Node.Name}",
        RepairStep.RestoreMain restore => $"restore group 0 on {restore.Node.Name}",
        RepairStep.Restore restore => $"restore {restore.Group}",
        RepairStep.RestoreCluster => "restore the cluster",
        RepairStep.Adopt adopt => $"adopt {adopt.Node.Name}",
        RepairStep.Start start => $"start {start.Node.Name}",
        RepairStep.RepairOnNode there => $"stop {there.Node.Name}",
        RepairStep.LeaveOut leaving => $"leave out {leaving.Node.Name}",
        RepairStep.RemoveLost lost => $"remove {string.Join(' ', lost.Members)}",
        _ => step.ToString(),
    };

    private void CheckForeignBackup(RepairPlan plan)
    {
        var origin = Habits?.Backup ?? BackupOrigin.Own;
        if (origin != BackupOrigin.Own && plan.Sources.Count > 0)
        {
            Require(plan.ForeignBackup is not null, "a plan names a foreign backup", $"the backup's origin is {origin}");
            if (plan.Sources.Any(source => source.Kind == SourceKind.Replica))
            {
                cluster.Situations.Count(Situation.ReplicaKeptDespiteForeignBackup);
            }
        }
    }

    private (RepairPlan Plan, SimulatedProcess? Leader) Plan()
    {
        survivors = [.. cluster.Machines.Except(Forgotten).Select(Survey).OfType<SurvivingNode>()];
        var planner = new RepairPlanner(survivors);
        using var file = OpenBackup();
        var evidence = backup is null
            ? null
            : terminal.Run("reading the backup", () => BackupInventory.ReadAsync(file, planner, CancellationToken.None)) with
            {
                // Without a leader, the option leads to a new cluster, in which no node sets a replica aside.
                IsPreferred = Habits is { PrefersBackup: true } && (planner.Leader is not null || random.Chance(0.1)),
            };
        return (planner.Plan(evidence is null ? [] : [evidence]), planner.Leader is { } leader ? MachineOf(leader).Process : null);
    }

    private SurvivingNode? Survey(SimulatedMachine machine)
    {
        for (var attempt = 0; machine.Process is { } process; attempt++)
        {
            var (replicas, failure) = terminal.Ask(process, "the replicas", services => services.Replicas.DescribeAsync());
            if (replicas is not null)
            {
                return new SurvivingNode(replicas, Directory: null);
            }

            Require(attempt < 3, "a repair ends", $"{process} does not describe its replicas: {failure!.Message}");
        }

        return machine.HasData
            ? terminal.Run("reading a directory", () => SurvivingNode.ReadAsync(new SimulatedDirectory(cluster, machine)))
            : null;
    }

    /// <summary>Returns false if the step fails or is interrupted.</summary>
    private bool Take(RepairStep step, SimulatedProcess? leader)
    {
        switch (step)
        {
            case RepairStep.Recover { Node: var node }:
                return Recover(MachineOf(node));
            case RepairStep.RestoreMain { Node: var node }:
                return RestoreMain(MachineOf(node));
            case RepairStep.Adopt { Node: var node, ClusterId: var known }:
                var id = known is null ? recovered : new(ulong.Parse(known, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
                return Adopt(MachineOf(node), id);
            case RepairStep.Start { Node: var node, Seed: var seed }:
                Start(MachineOf(node), seed is null ? null : MachineOf(seed));
                return true;
            case RepairStep.RepairOnNode { Node: var node }:
                cluster.World.Execute(() => cluster.Crash(MachineOf(node)));
                return true;
            case RepairStep.LeaveOut { Node: var node }:
                cluster.World.Execute(() => cluster.Crash(MachineOf(node)));
                Forgotten.Add(MachineOf(node));
                return true;
            case RepairStep.RestoreCluster:
                RestoreCluster(random.Pick(cluster.Machines));
                return true;
            default:
                return step is RepairStep.Wait || (TakeInCluster(step, leader!) && !random.Chance(InterruptionRate));
        }
    }

    private bool RestoreMain(SimulatedMachine machine)
    {
        recovered = new ClusterId((ulong)random.NextId());
        return ChangeDirectory(machine, Situation.ClusterRecovered, async directory =>
        {
            using var stopped = await StoppedNode.OpenAsync(directory);
            using var file = OpenBackup();
            await stopped.RestoreMainAsync(file, await file.BeginAsync(CancellationToken.None), recovered, terminal.Clock.GetUtcNow());
        });
    }

    private bool TakeInCluster(RepairStep step, SimulatedProcess leader)
    {
        switch (step)
        {
            case RepairStep.RemoveLost { Members: var members }:
                return members.All(member =>
                    terminal.Remove(leader, new RemoveMember(member, OnlyIfFailed: true, Force: true) { AbandonsSpaces = true }) is null);
            case RepairStep.Rebuild { Group: var group }:
                cluster.Situations.Count(Situation.GroupRebuilt);
                return Rebuild(leader, group, mayBeEmpty: false);
            case RepairStep.Restore { Group: var group, Force: var force }:
                cluster.Situations.Count(Situation.GroupRestored);
                return Restore(leader, group, force);
            default:
                var (lost, hasLayout) = (RepairStep.GiveUp)step;
                Checker?.OnGivenUp(lost);
                return hasLayout
                    ? Rebuild(leader, lost, mayBeEmpty: true)
                    : terminal.Change(leader, $"delete {lost}", services => services.Spaces.DeleteLostAsync(Encoding.UTF8.GetBytes(lost)));
        }
    }

    private bool Restore(SimulatedProcess leader, string group, bool force)
    {
        var replaced = leader.Spaces.Table.Named(group)?.Group;
        var isRestored = terminal.Change(leader, $"restore {group}", async services =>
        {
            using var file = OpenBackup();
            var description = await file.BeginAsync(CancellationToken.None);
            return await services.Recovery.RestoreAsync(Encoding.UTF8.GetBytes(group), file, description, force, CancellationToken.None);
        });
        foreach (var node in isRestored ? survivors : [])
        {
            if (node.Replicas.Groups.FirstOrDefault(stored => stored.Group == replaced) is { Replica.Keys: > 0 } held)
            {
                CheckSetAside(MachineOf(node), held);
            }
        }

        return isRestored;
    }

    private void CheckSetAside(SimulatedMachine machine, StoredGroupModel held)
    {
        const string Rule = "a repair sets aside each replica that it replaces";
        var name = ReplacedReplica.FileNameOf(held.Group);
        Require(cluster.World.RunUntil(() => machine.Files.ContainsKey(name), SettleTimeout), Rule, $"{machine.Name} lacks {name}");
        using var file = new BackupReader(new MemoryStream(machine.Files[name]), name);
        terminal.Run("reading a replaced replica", () => BackupInventory.ReadAsync(file, new RepairPlanner([]), CancellationToken.None));
        Require(file.Keys == held.Replica!.Keys, Rule, $"{name} on {machine.Name} has {file.Keys} of {held.Replica.Keys} keys");
        cluster.Situations.Count(Situation.ReplicaSetAside);
    }

    private bool Rebuild(SimulatedProcess leader, string group, bool mayBeEmpty) => terminal.Change(
        leader,
        $"rebuild {group}",
        async services => (await services.Recovery.RebuildAsync(Encoding.UTF8.GetBytes(group), isDryRun: false, mayBeEmpty)).Failure);

    private bool ChangeDirectory(SimulatedMachine machine, Situation situation, Func<SimulatedDirectory, Task> change)
    {
        using var directory = new SimulatedDirectory(cluster, machine);
        var isInterrupted = random.Chance(InterruptionRate);
        var isDone = terminal.TryRun(() => change(directory), isInterrupted ? random.Between(TimeSpan.Zero, MaxStep) : MaxWait);
        cluster.World.Execute(directory.Crash);
        cluster.Situations.Count(isDone ? situation : Situation.RepairInterrupted);
        return isDone;
    }

    private void Start(SimulatedMachine machine, SimulatedMachine? seed) => cluster.World.Execute(() =>
    {
        machine.MustJoin = seed is not null;
        cluster.JoinTarget = seed ?? cluster.JoinTarget;
        cluster.Start(machine);
    });

    /// <summary><c>keva restore</c> on one machine. All other machines lose their data.</summary>
    public void RestoreCluster(SimulatedMachine first)
    {
        cluster.Situations.Count(Situation.ClusterRestored);
        Forgotten.ForEach(machine => Checker?.OnNeverFound(machine.Name));
        Forgotten.Clear();
        foreach (var machine in cluster.Machines)
        {
            cluster.World.Execute(() => cluster.Crash(machine));
            machine.Wipe();
        }

        var self = new RestoredNode(first.Name, first.Node, new ClusterId((ulong)random.NextId()), terminal.Clock.GetUtcNow());
        first.Identity.Current = terminal.Run("the restore", async () =>
        {
            using var file = OpenBackup();
            using var directory = new SimulatedDirectory(cluster, first);
            var restore = new ClusterRestore(file, await file.BeginAsync(CancellationToken.None), self);
            return await restore.WriteAsync(directory, progress: null, CancellationToken.None);
        });
        cluster.World.AdvanceBy(PollInterval);
        Start(first, seed: null);
    }

    private BackupReader OpenBackup() => new(new MemoryStream(backup ?? []), "the backup");

    private SimulatedMachine MachineOf(SurvivingNode node) => cluster.Machines.Single(machine => machine.Name == node.Name);
}
