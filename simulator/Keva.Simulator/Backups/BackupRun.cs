using System.Text;
using Keva.Api;
using Keva.Node.Backups.Copies;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Routing;
using Keva.Simulator.Actors;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Ranges;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store.Spaces;
using static Keva.Simulator.Backups.BackupClients;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Backups;

/// <summary>
/// Nodes write scheduled backups and changes, while keys move, nodes and the directory fail, and a space is deleted, restored or rebuilt.
/// A follower copies the files. In the end all nodes lose power under load, and the judges read both directories. In some seeds, the nodes
/// then return to an earlier state of their disks.
/// </summary>
internal sealed class BackupRun
{
    private static readonly byte[] SpaceName = Encoding.UTF8.GetBytes(SpacePrefix);
    private static readonly TimeSpan MaxCopyDelay = TimeSpan.FromSeconds(4);

    private readonly SimulatedCluster cluster;
    private readonly BackupPlan plan;
    private readonly SeededRandom random;
    private readonly OperatorTerminal terminal;
    private readonly ServiceCaller caller;
    private readonly SingleNodeFaults nodes;
    private readonly BackupClients clients;
    private readonly BackupWriters writers;
    private readonly SimulatedFollower follower;
    private readonly VersionClients? versions;
    private int running;

    public BackupRun(SimulatedCluster cluster, BackupPlan plan, SeededRandom random)
    {
        (this.cluster, this.plan, this.random) = (cluster, plan, random);
        terminal = new OperatorTerminal(cluster);
        caller = new ServiceCaller(cluster, random.Fork());
        nodes = new SingleNodeFaults(cluster, terminal, random.Fork());
        clients = new BackupClients(cluster, caller, random.Fork());
        writers = new BackupWriters(cluster, plan, random.Fork());
        follower = new SimulatedFollower(cluster, writers, random.Fork());
        versions = BackupPlan.HasVersions(cluster.Seed) ? new VersionClients(cluster, caller, random.Fork()) : null;
    }

    private Space? PresentSpace => nodes.AnyNode.Spaces.Table.Named(SpacePrefix);

    public void Run()
    {
        cluster.World.Execute(writers.Start);
        nodes.StartAll();
        terminal.Await("all nodes are ready", nodes.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        StartAllClients();
        follower.Start();
        AwaitCurrentChanges();

        // The first rules come in the middle of a chain.
        versions?.Begin(terminal, nodes.AnyNode);
        StartVersionClients();
        Action[] steps = [Move, Move, Move, ChangeSpace, ChangeSpace, Repair, DisturbNode, DisturbNode, DisturbDirectory];
        Action[] hardSteps = [StallWriter, StepClock, LoopWriter, LoseMajority, CrashFollower];
        for (var step = 0; step < plan.Steps; step++)
        {
            random.Pick(random.Chance(0.3) ? hardSteps : steps)();
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5)));
        }

        if (BackupPlan.HasSlowClock(cluster.Seed))
        {
            ShiftClock(random.Pick(writers.Processes.ToArray()).Host, TimeSpan.FromSeconds(-1), duration: TimeSpan.FromSeconds(12));
        }

        terminal.Await("the move ends", () => cluster.Running.All(node => node.Spaces.Table.Layout.IsSettled));
        var idleFrom = CheckIdleCluster();
        var (copiedAt, rollBack) = (cluster.World.Now, cluster.Machines.Select(machine => machine.CopyDisk()).ToList());
        LoseAllNodes(idleFrom);
        if (random.Chance(0.3))
        {
            RollBack(rollBack, copiedAt);
        }
    }

    private void AwaitCurrentChanges() => Require(
        cluster.World.RunUntil(() => writers.AreCurrent, TimeSpan.FromMinutes(6)),
        "backups: the changes begin again after a fault",
        $"{string.Join("; ", writers.Statuses.Select(status => status?.ToString()))}");

    /// <summary>Returns since when the cluster has been idle and healthy.</summary>
    private TimeSpan CheckIdleCluster()
    {
        caller.IsOver = true;
        terminal.Await("the clients have ended", () => running == 0);
        terminal.Await("the emptied groups have ended", () => cluster.Running.All(node => IsAtRest(node.Spaces.Table)));
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(8));
        AwaitCurrentChanges();

        var from = cluster.World.Now;
        Require(
            cluster.World.RunUntil(() => follower.SafeUntil > from, TimeSpan.FromMinutes(1)),
            "backups: the follower catches up",
            $"its copy reaches {follower.SafeUntil}");

        // Sessions end late after an election, and replicas may still move. Both take revisions.
        for (var attempt = 0; attempt < 3; attempt++)
        {
            var before = writers.CountFrames();
            cluster.World.AdvanceBy(TimeSpan.FromSeconds(3));

            // Each backup begins a new file, with one moment that proves the idle time before it.
            if (writers.CountFrames().All(file => file.Value <= before.GetValueOrDefault(file.Key, 1)))
            {
                return from;
            }
        }

        Require(false, "backups: an idle cluster writes no changes", $"the change files keep growing");
        return from;
    }

    private static bool IsAtRest(SpaceTable table) => table.All.All(space => space.IsSettled && table.Layout.Groups.Contains(space.Name));

    private void LoseAllNodes(TimeSpan idleFrom)
    {
        var lostAt = WriteUntilAllCrash(random.Between(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(6)));
        var judge = new RestoreJudge(cluster, writers.Disk, clients, random.Fork());
        judge.CompareBackups();
        judge.CheckMoments();
        judge.CheckPositions();
        judge.CheckHistory();
        judge.CheckRenewals(writers.Clocks.Readings[^1].Time);
        var times = new TimeJudge(cluster, judge, clients, writers.Clocks, random.Fork());
        times.CheckAll();

        // A node that warns of its limit on changes promises nothing until its next backup.
        var limited = writers.FindLimited(after: idleFrom);
        times.CheckHealthy(idleFrom, lostAt, keepsAll: plan.Settings is { Keep: > 2, ChangesMaxBytes: > 1_000_000 }, limited);

        // If both of the follower's sources are at their limit, a third node must stand in.
        var safeUntil = follower.SafeUntil;
        if (limited.Count < plan.Writers)
        {
            var maxDelay = limited.Count < 2 ? MaxCopyDelay : MaxCopyDelay + BackupFollower.MaxSilence;
            Require(safeUntil >= lostAt - maxDelay, "backups: a copy is seconds old", $"it reaches {safeUntil} at {lostAt}");
        }

        CheckCopy(safeUntil);
    }

    /// <summary>All machines return to a snapshot of their disks. The backup directory keeps the abandoned history.</summary>
    private void RollBack(List<Action> disks, TimeSpan copiedAt)
    {
        var abandoned = writers.Disk.List("").Select(file => file.Name).ToHashSet(StringComparer.Ordinal);
        var rolledBackAt = cluster.World.Now;
        cluster.ChecksRules = false;
        disks.ForEach(rollBack => rollBack());
        cluster.World.Execute(() => cluster.Machines.ToList().ForEach(cluster.Start));
        terminal.Await("all nodes are ready", nodes.AreAllReady);
        AwaitCurrentChanges();
        WriteUntilAllCrash(random.Between(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8)));
        var judge = new RestoreJudge(cluster, writers.Disk, clients, random.Fork());
        new TimeJudge(cluster, judge, clients, writers.Clocks, random.Fork()).CheckRollback(copiedAt, rolledBackAt, abandoned);
    }

    /// <summary>Returns the time of the crash.</summary>
    private TimeSpan WriteUntilAllCrash(TimeSpan duration)
    {
        caller.IsOver = false;
        Start(clients.WriteAsync, clients.WriteBatchesAsync, clients.RenewAsync, clients.DownloadAsync);
        cluster.World.AdvanceBy(duration);
        var lostAt = cluster.World.Now;
        caller.IsOver = true;
        cluster.World.Execute(() => cluster.Machines.ToList().ForEach(cluster.Crash));
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(1));
        return lostAt;
    }

    private void Move() => random.Pick<Func<bool>>(
    [
        Spread,
        Spread,
        () => terminal.Change(nodes.AnyNode, "unspread", async all => (await all.Layouts.UnspreadAsync(Moving, isDryRun: false)).Failure),
        () => terminal.Change(nodes.AnyNode, "move into a space", all => all.Layouts.MoveIntoSpaceAsync(Moving, Space.DefaultReplicas)),
    ])();

    private bool Spread() => terminal.Change(nodes.AnyNode, "spread", async services =>
        (await services.Layouts.SpreadAsync(new SpreadRequest { Prefix = Moving, Parts = random.Between(1, 3), Force = true })).Failure);

    private void ChangeSpace()
    {
        if (PresentSpace is null)
        {
            terminal.Change(nodes.AnyNode, "create the space", async services =>
            {
                var isEmpty = await services.Spaces.CreateAsync(SpaceName, force: true, movesKeys: false, Space.DefaultReplicas) is null;
                return isEmpty ? null : await services.Layouts.MoveIntoSpaceAsync(SpacePrefix, Space.DefaultReplicas);
            });
        }
        else
        {
            terminal.Change(nodes.AnyNode, "delete the space", services => services.Spaces.DeleteAsync(SpaceName));
        }
    }

    /// <summary>Changes the past of the space. Raft's rules end here, because they know no such groups.</summary>
    private void Repair()
    {
        if (PresentSpace is not { IsSettled: true } space || !nodes.AnyNode.Spaces.Table.Layout.IsSettled || clients.Downloads.Count == 0)
        {
            ChangeSpace();
            return;
        }

        cluster.ChecksRules = false;
        if (plan.Nodes == 5 && random.Chance(0.5))
        {
            Rebuild([.. cluster.Machines.Where(machine => SpaceMembers.Possible(space).Contains(machine.Node))]);
            return;
        }

        // Clients must not write under the prefix meanwhile, or the space cannot return.
        var backup = clients.Downloads[^1];
        caller.IsOver = true;
        terminal.Await("the clients have ended", () => running == 0);
        terminal.Change(nodes.AnyNode, "delete the space", services => services.Spaces.DeleteAsync(SpaceName));
        cluster.World.RunUntil(() => cluster.Running.All(node => node.Spaces.Table.Named(SpacePrefix) is null), TimeSpan.FromSeconds(10));
        terminal.Change(nodes.AnyNode, "restore the space", async services =>
        {
            using var file = new BackupReader(new MemoryStream(backup), "the backup");
            return await services.Recovery.RestoreAsync(SpaceName, file, await file.BeginAsync(default), force: true, default);
        });
        clients.OnSpaceRestored(BackupContent.Read(new MemoryStream(backup)), cluster.Running.First().Host.TimeProvider.GetUtcNow());
        caller.IsOver = false;
        StartAllClients();
        StartVersionClients();
    }

    /// <summary>The space loses its majority, and continues from a replica that lacks the last writes.</summary>
    private void Rebuild(SimulatedMachine[] members)
    {
        cluster.World.Execute(() => cluster.Crash(members[0]));
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        cluster.World.Execute(() => Array.ForEach(members[1..], cluster.Crash));
        cluster.World.Execute(() => cluster.Start(members[0]));
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(8));
        terminal.Await("a node leads", () => cluster.Running.Any(process => process.IsLeader));
        terminal.TryTake(new RepairStep.Rebuild(SpacePrefix), cluster.Running.First(process => process.IsLeader));
        cluster.World.Execute(() => Array.ForEach(members, cluster.Start));
        terminal.Await("all nodes are ready", nodes.AreAllReady);
    }

    private void DisturbNode() => random.Pick<Action>([nodes.DisturbOneNode, nodes.DisturbOneNode, nodes.IsolateOneNode])();

    private void StallWriter()
    {
        var process = random.Pick(writers.Processes.ToArray());
        cluster.World.Execute(process.Host.Pause);
        cluster.World.AdvanceBy(random.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(15)));
        cluster.World.Execute(process.Resume);
        terminal.Await("all nodes are ready", nodes.AreAllReady);
    }

    private void StepClock()
    {
        var host = random.Pick(writers.Processes.ToArray()).Host;
        var offset = TimeSpan.FromSeconds(random.Pick([-120, -20, -8, 8, 20, 120]));
        ShiftClock(host, offset, random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(12)));
    }

    private void ShiftClock(DeterministicHost host, TimeSpan offset, TimeSpan duration)
    {
        host.ClockOffset = offset;
        cluster.Log($"the clock of {host.Name} is off by {offset}");
        cluster.World.AdvanceBy(duration);
        host.ClockOffset = TimeSpan.Zero;
    }

    private void LoopWriter()
    {
        var machine = random.Pick(writers.Processes.ToArray()).Machine;
        for (var round = 0; round < 4; round++)
        {
            Restart([machine], TimeSpan.FromMilliseconds(200));
            cluster.World.AdvanceBy(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(3)));
        }
    }

    /// <summary>The first writer keeps running, if it is not alone.</summary>
    private void LoseMajority() =>
        Restart([.. cluster.Machines.TakeLast((plan.Nodes / 2) + 1)], random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)));

    private void Restart(List<SimulatedMachine> machines, TimeSpan outage)
    {
        cluster.World.Execute(() => machines.ForEach(cluster.Crash));
        cluster.World.AdvanceBy(outage);
        cluster.World.Execute(() => machines.ForEach(cluster.Start));
        terminal.Await("all nodes are ready", nodes.AreAllReady);
        terminal.Await("all writers run", () => writers.Processes.Count(process => !process.IsEnded) == plan.Writers);
    }

    private void CrashFollower()
    {
        CheckCopy(follower.SafeUntil);
        cluster.World.AdvanceBy(random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(10)));
        follower.Start();
    }

    /// <summary>Cuts the follower's power. Its disk must then have all writes that were answered before the time.</summary>
    private void CheckCopy(TimeSpan? safeUntil)
    {
        follower.Crash();
        follower.CheckBounds();
        if (safeUntil is { } before)
        {
            var judge = new RestoreJudge(cluster, follower.Disk, clients, random.Fork());
            var latest = judge.TryFind(judge.Files, RestoreTarget.Latest);
            Require(latest is not null, "backups: a copy can be restored", $"{judge.LastRefusal}");
            judge.CheckAnswered(latest!, before, writers.Clocks.Readings[^1].Time);
        }
    }

    private void DisturbDirectory()
    {
        var (duration, delay, capacity) = (TimeSpan.FromSeconds(random.Pick([2, 8, 23])), writers.MaxDelay, writers.Disk.Capacity);
        random.Pick<Action>(
        [
            () => writers.MaxDelay = TimeSpan.FromSeconds(2),
            () => writers.HangsUntil = cluster.World.Now + duration,
            () => writers.Disk.Capacity = writers.Disk.UsedBytes + random.Below(3000),
        ])();
        cluster.World.AdvanceBy(duration);
        if (writers.Statuses.Any(status => status?.Problem is not null))
        {
            cluster.Situations.Count(Situation.ChangesStopped);
        }

        (writers.MaxDelay, writers.Disk.Capacity) = (delay, capacity);
    }

    private void StartAllClients()
    {
        Start(clients.WriteAsync, clients.WriteAsync, clients.WriteBatchesAsync);
        Start(clients.RenewAsync, clients.DeleteManyAsync, clients.DownloadAsync);
    }

    private void StartVersionClients() =>
        Start(versions is null ? [] : [versions.ChangeAsync, versions.DeployAsync, versions.PurgeAsync, versions.AdministerAsync]);

    private void Start(params Func<Task>[] all)
    {
        foreach (var client in all)
        {
            running++;
            cluster.World.Execute(() => new InlineContext(cluster.World).Run(
                async () =>
                {
                    await client();
                    return true;
                },
                _ => running--));
        }
    }
}
