using Keva.Node.Gateway;
using Keva.Simulator.Caches;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store.Commands;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Founders;

/// <summary>
/// The founders of a cluster lose their directories, and start again with the command line that once founded the cluster. First the other
/// members keep running. In the end, all nodes lose their data, and only some founders have backups.
/// </summary>
internal sealed class FounderRun(SimulatedCluster cluster, FounderPlan plan, SeededRandom random)
{
    private const string OneCluster = "only one cluster serves";

    private static readonly byte[] Key = [.. "key"u8];

    // Longer than any founder listens.
    private static readonly TimeSpan Observation = TimeSpan.FromSeconds(20);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly RetryingClient client = new(cluster, random.Fork());
    private readonly SimulatedMachine[] founders = [.. cluster.Machines.Take(plan.Founders)];
    private readonly SimulatedMachine[] joiners = [.. cluster.Machines.Skip(plan.Founders)];
    private ulong original;
    private byte[] value = [];

    public void Run()
    {
        cluster.Log(plan.ToString());
        cluster.ChecksRules = false;
        cluster.KeepsCommandLines = true;
        cluster.SeedList = plan.HasSeedList ? () => founders : null;
        Found();
        for (var losses = plan.SurvivesLoss ? random.Between(1, 3) : 1; losses > 0; losses--)
        {
            Write();
            LoseDirectories();
            if (plan.Founders == 1 && random.Chance(0.4))
            {
                StartBehindCutLinks(founders[0]);
            }

            Rejoin();
        }

        LoseAllButBackups();
    }

    private static ulong ClusterOf(SimulatedMachine machine) => machine.Identity.Current.Cluster;

    private static bool IsReady(SimulatedMachine machine) => machine.Process is { IsReady: true };

    private void Found()
    {
        foreach (var machine in cluster.Machines)
        {
            machine.RepairDisk();
        }

        StartSoon(founders);
        terminal.Await("the founders are ready", () => founders.All(IsReady));
        original = ClusterOf(founders[0]);
        StartSoon(joiners);
        AwaitWholeCluster();
    }

    private void Write()
    {
        value = BitConverter.GetBytes(random.NextId());
        client.Call(terminal, Transaction.Of(TransactionStep.Set(Key, value)));
    }

    private void LoseDirectories()
    {
        // A machine without power does not even refuse a connection.
        var losesPower = random.Chance(0.5);
        foreach (var founder in founders)
        {
            if (losesPower)
            {
                Isolate(founder);
            }

            Wipe(founder);
        }

        cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(40)));
        if (random.Chance(0.3))
        {
            var restarted = random.Pick(joiners);
            cluster.World.Execute(() => cluster.Crash(restarted));
            cluster.World.Execute(() => cluster.Start(restarted));
        }
    }

    // Nothing tells this founder of its former cluster. So it may serve, but only until a member reaches it.
    private void StartBehindCutLinks(SimulatedMachine founder)
    {
        Isolate(founder);
        cluster.World.Execute(() => cluster.Start(founder));
        terminal.Await($"{founder.Name} founds a second cluster", () => IsReady(founder));
        if (random.Chance(0.5))
        {
            cluster.World.Execute(() => cluster.Crash(founder));
            cluster.World.Execute(() => cluster.Start(founder));
        }

        cluster.World.Execute(cluster.Network.Restore);
        var hasStopped = cluster.World.RunUntil(() => !founder.IsRunning, Observation);
        Require(hasStopped, OneCluster, $"{founder.Name} keeps serving, although its former cluster has claimed it");
        cluster.Situations.Count(Situation.ClaimedFounderStopped);

        Isolate(founder);
        cluster.World.Execute(() => cluster.Start(founder));
        Observe(until: () => !founder.IsRunning);
        Require(founder.HasData, "a claimed node keeps its data", $"{founder.Name} has none");
        Wipe(founder);
    }

    private void Rejoin()
    {
        cluster.World.Execute(cluster.Network.Restore);
        StartSoon(founders);
        var haveJoined = Observe(until: () => founders.All(founder => ClusterOf(founder) == original));
        Require(haveJoined, "a founder without data rejoins", $"{DescribeFounders()}");
        cluster.Situations.Count(Situation.EmptyFounderRejoined);
        if (!plan.SurvivesLoss)
        {
            Observe(until: () => false);
            return;
        }

        AwaitWholeCluster();
        foreach (var founder in founders)
        {
            ReadOutcome? read = null;
            cluster.World.Execute(() => founder.Process!.TryCall(store => store.GetAsync(Key), outcome => read = outcome));
            terminal.Await("the read is answered", () => read is not null);
            Require(
                read is { Found: true } found && found.Value.Span.SequenceEqual(value),
                "no acknowledged write is lost",
                $"{founder.Name} answers {read}");
        }
    }

    private void LoseAllButBackups()
    {
        foreach (var machine in cluster.Machines)
        {
            Wipe(machine);
            machine.HasBackupsWithKeys = random.Chance(0.3);
        }

        random.Pick(founders).HasBackupsWithKeys = true;
        StartSoon(founders);
        var hasFounded = cluster.World.RunUntil(() => founders.Any(founder => founder.HasData), Observation);
        Require(!hasFounded, "no cluster forms beside backups with keys", $"{DescribeFounders()}");

        foreach (var founder in founders.Where(founder => founder.HasBackupsWithKeys))
        {
            cluster.World.Execute(() => cluster.Crash(founder));
            founder.HasNewClusterOption = true;
        }

        StartSoon(founders);
        terminal.Await("--new-cluster founds a cluster", () => founders.All(IsReady));
    }

    /// <summary>Checks after each step that no node serves another cluster. Returns false if the condition is not met in time.</summary>
    private bool Observe(Func<bool> until) => cluster.World.RunUntil(
        () =>
        {
            var second = Array.Find(founders, founder => IsReady(founder) && ClusterOf(founder) != original);
            Require(second is null, OneCluster, $"{second!.Name} serves a second cluster, beside the members of its former one");
            return until();
        },
        Observation);

    private void AwaitWholeCluster() => terminal.Await("all nodes vote", () => cluster.Machines.All(machine =>
        IsReady(machine)
        && machine.Process!.Core.Configuration is { IsJoint: false } configuration
        && cluster.Machines.All(voter => configuration.Voters.Contains(voter.Node))));

    private void StartSoon(SimulatedMachine[] machines)
    {
        foreach (var machine in machines)
        {
            cluster.After(random.Spread(TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(4)), () => cluster.Start(machine));
        }
    }

    private void Wipe(SimulatedMachine machine)
    {
        cluster.World.Execute(() => cluster.Crash(machine));
        cluster.Log($"{machine.Name} loses its directory");
        machine.Wipe();
    }

    private void Isolate(SimulatedMachine machine)
    {
        foreach (var other in cluster.Machines)
        {
            cluster.Network.Cut(machine, other);
            cluster.Network.Cut(other, machine);
        }
    }

    private string DescribeFounders() => string.Join("; ", founders.Select(founder =>
        $"{founder.Name} is in the cluster {ClusterOf(founder):x16}: {founder.Process?.Views.Current.NotReadyReason}"));
}
