using System.Text;
using Keva.Api;
using Keva.Node.Backups.Files;
using Keva.Node.Contracts;
using Keva.Node.Recovery.Executor;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Losses;

/// <summary>Watches an operator's repair.</summary>
internal interface IRepairObserver
{
    /// <summary>The operator has read a plan, and begins to carry it out.</summary>
    void OnPlan(RepairPlan plan);

    /// <summary>The operator has carried out a whole plan.</summary>
    void OnPlanDone();

    /// <summary>The operator gives up the keys of a group, as a plan has offered.</summary>
    void OnGivenUp(string group);

    /// <summary>The operator will never find this survivor.</summary>
    void OnNeverFound(string node);
}

/// <summary>
/// Repeats <c>keva cluster repair</c>, and does what it says, until nothing needs a repair. The command is the product's
/// <see cref="ClusterRepair"/>, so this class takes only the manual steps.
/// </summary>
/// <param name="backup">Null if there is no backup.</param>
/// <param name="forgotten">The stopped survivors that the operator does not think of.</param>
internal sealed class RepairOperator(
    SimulatedCluster cluster,
    OperatorTerminal terminal,
    byte[]? backup,
    List<SimulatedMachine> forgotten,
    IRepairObserver observer,
    SeededRandom random)
{
    private const string BackupPath = "the backup";

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxStep = TimeSpan.FromMilliseconds(60);

    // A script has no plan. Its operator neither prefers a backup nor interrupts a step.
    private LossPlan? Habits => cluster.Plan.Loss;

    private double InterruptionRate => Habits?.InterruptionRate ?? 0;

    /// <summary><c>keva restore</c> on one machine, and a start. All other machines lose their data.</summary>
    public static void RestoreCluster(
        SimulatedCluster cluster, OperatorTerminal terminal, SimulatedMachine first, byte[] backup, SeededRandom random)
    {
        cluster.Situations.Count(Situation.ClusterRestored);
        foreach (var machine in cluster.Machines)
        {
            cluster.World.Execute(() => cluster.Crash(machine));
            machine.Wipe();
        }

        var self = new RestoredNode(first.Name, first.Node, new ClusterId((ulong)random.NextId()), terminal.Clock.GetUtcNow());
        first.Identity.Current = terminal.Run("the restore", async () =>
        {
            using var file = new BackupReader(new MemoryStream(backup), BackupPath);
            using var directory = new SimulatedDirectory(cluster, first);
            var restore = new ClusterRestore(file, await file.BeginAsync(CancellationToken.None), self);
            return await restore.WriteAsync(directory, progress: null, CancellationToken.None);
        });
        cluster.World.AdvanceBy(Pause);
        Start(cluster, first, seed: null);
    }

    public void Run()
    {
        var began = cluster.World.Now;
        while (true)
        {
            SimulatedMachine[] known = [.. cluster.Machines.Except(forgotten)];
            terminal.Await("the running nodes take requests", () => known.All(one => one.Process is null or { Gateway: not null }));
            var machine = new SimulatedOperatorMachine(cluster, known, backup);
            using var command = new ClusterRepair(RequestFor(known), machine, () => (ulong)random.NextId(), terminal.Clock);
            var plan = terminal.Run("a plan", async () =>
            {
                await command.ReadDirectoriesAsync();
                return await command.PlanAsync(CancellationToken.None);
            });
            if (plan.Steps.Count == 0)
            {
                return;
            }

            var steps = string.Join(", ", plan.Steps.Select(Describe));
            Require(cluster.World.Now - began < MaxWait, "a repair ends", $"the plan is still: {steps}");
            cluster.Log($"the operator takes the steps: {steps}");
            cluster.Log(string.Join(", ", plan.Sources.Select(source => $"'{source.Group}' from {source.Kind} {source.Node}")
                .Concat(plan.Losses.Select(loss => $"{loss.Kind} '{loss.Group}' on {loss.Node}"))));
            observer.OnPlan(plan);
            CheckForeignBackup(plan);
            var survivors = machine.Running;
            if (plan.Steps.All(step => TryTake(step, command, machine, survivors)))
            {
                observer.OnPlanDone();
            }

            cluster.World.AdvanceBy(Pause);
        }
    }

    private static string Describe(RepairStep step) => step switch
    {
        RepairStep.InDirectory change => $"{change.GetType().Name} {change.Node.Name}",
        RepairStep.ReplaceGroup change => $"{change.GetType().Name} {change.Group}",
        RepairStep.RestoreCluster => "restore the cluster",
        RepairStep.Start start => $"start {start.Node.Name}",
        RepairStep.RepairOnNode there => $"stop {there.Node.Name}",
        RepairStep.LeaveOut leaving => $"leave out {leaving.Node.Name}",
        RepairStep.RemoveLost lost => $"remove {string.Join(' ', lost.Members)}",
        _ => step.ToString(),
    };

    private static void Start(SimulatedCluster cluster, SimulatedMachine machine, SimulatedMachine? seed) => cluster.World.Execute(() =>
    {
        machine.MustJoin = seed is not null;
        cluster.JoinTarget = seed ?? cluster.JoinTarget;
        cluster.Start(machine);
    });

    private RepairRequest RequestFor(SimulatedMachine[] known)
    {
        string[] directories = [.. known.Where(machine => machine is { IsRunning: false, HasData: true }).Select(machine => machine.Name)];
        if (backup is null)
        {
            return new RepairRequest(directories, Backups: [], PreferredCluster: null);
        }

        // Without a leader, the option leads to a new cluster, in which no node sets a replica aside.
        var prefers = Habits is { PrefersBackup: true } && (cluster.Running.Any(process => process.IsLeader) || random.Chance(0.1));
        using var file = new BackupReader(new MemoryStream(backup), BackupPath);
        var saved = terminal.Run("reading the backup", () => file.BeginAsync(CancellationToken.None));
        return new RepairRequest(directories, [BackupPath], prefers ? saved.ClusterId : null);
    }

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

    /// <summary>Returns false if the step fails, or if the operator interrupts the command.</summary>
    /// <param name="survivors">The running nodes from which the plan was made.</param>
    private bool TryTake(RepairStep step, ClusterRepair command, SimulatedOperatorMachine machine, IReadOnlyList<SurvivingNode> survivors)
    {
        switch (step)
        {
            case RepairStep.InDirectory change:
                return TryChangeDirectory(change, command, machine);
            case RepairStep.InCluster change:
                return TryChangeCluster(change, command, survivors) && !random.Chance(InterruptionRate);
            case RepairStep.GiveUp lost:
                return TryGiveUp(lost, MachineOf(command.Leader!).Process!) && !random.Chance(InterruptionRate);
            case RepairStep.Start { Node: var node, Seed: var seed }:
                Start(cluster, MachineOf(node), seed is null ? null : MachineOf(seed));
                break;
            case RepairStep.RepairOnNode { Node: var node }:
                cluster.World.Execute(() => cluster.Crash(MachineOf(node)));
                break;
            case RepairStep.LeaveOut { Node: var node }:
                cluster.World.Execute(() => cluster.Crash(MachineOf(node)));
                forgotten.Add(MachineOf(node));
                break;
            case RepairStep.RestoreCluster:
                forgotten.ForEach(one => observer.OnNeverFound(one.Name));
                forgotten.Clear();
                RestoreCluster(cluster, terminal, random.Pick(cluster.Machines), backup!, random);
                break;
        }

        return true;
    }

    private bool TryChangeDirectory(RepairStep.InDirectory step, ClusterRepair command, SimulatedOperatorMachine machine)
    {
        var isInterrupted = random.Chance(InterruptionRate);
        var isDone = terminal.TryRun(() => command.TakeAsync(step), isInterrupted ? random.Between(TimeSpan.Zero, MaxStep) : MaxWait);
        cluster.World.Execute(machine.Crash);
        var situation = step is RepairStep.Adopt ? Situation.SurvivorAdopted : Situation.ClusterRecovered;
        cluster.Situations.Count(isDone ? situation : Situation.RepairInterrupted);
        return isDone;
    }

    private bool TryChangeCluster(RepairStep.InCluster step, ClusterRepair command, IReadOnlyList<SurvivingNode> survivors)
    {
        if (step is RepairStep.ReplaceGroup)
        {
            cluster.Situations.Count(step is RepairStep.Rebuild ? Situation.GroupRebuilt : Situation.GroupRestored);
        }

        if (!terminal.TryRepair(Describe(step), () => command.TakeAsync(step, CancellationToken.None)))
        {
            return false;
        }

        if (step is RepairStep.Restore { Group: var group })
        {
            var replaced = command.Leader!.Replicas.Groups.First(stored => stored.Name == group).Group;
            foreach (var node in survivors)
            {
                if (node.Replicas.Groups.FirstOrDefault(stored => stored.Group == replaced) is { Replica.Keys: > 0 } held)
                {
                    CheckSetAside(MachineOf(node), held);
                }
            }
        }

        return true;
    }

    /// <summary><c>keva space rebuild --empty</c>, or <c>keva space delete --force</c>.</summary>
    private bool TryGiveUp(RepairStep.GiveUp step, SimulatedProcess leader)
    {
        var group = step.Group;
        observer.OnGivenUp(group);
        return step.HasLayout
            ? terminal.TryTake(new RepairStep.Rebuild(group, MayBeEmpty: true), leader)
            : terminal.Change(leader, $"delete {group}", services => services.Spaces.DeleteLostAsync(Encoding.UTF8.GetBytes(group)));
    }

    private void CheckSetAside(SimulatedMachine machine, StoredGroupModel held)
    {
        const string Rule = "a repair sets aside each replica that it replaces";
        var name = ReplacedReplica.FileNameOf(held.Group);
        var isThere = cluster.World.RunUntil(() => machine.Files.ContainsKey(name), ClusterRepair.SettleTimeout);
        Require(isThere, Rule, $"{machine.Name} lacks {name}");
        using var file = new BackupReader(new MemoryStream(machine.Files[name]), name);
        terminal.Run("reading a replaced replica", () => BackupInventory.ReadAsync(file, new RepairPlanner([]), CancellationToken.None));
        Require(file.Keys == held.Replica!.Keys, Rule, $"{name} on {machine.Name} has {file.Keys} of {held.Replica.Keys} keys");
        cluster.Situations.Count(Situation.ReplicaSetAside);
    }

    private SimulatedMachine MachineOf(SurvivingNode node) => cluster.Machines.Single(machine => machine.Name == node.Name);
}
