using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Node.Security;
using Keva.Simulator.Backups;
using Keva.Simulator.Losses;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>
/// The chart's pods get a history, and lose volumes. Then an operator does what their warnings say, until the cluster is healthy again.
/// </summary>
internal sealed class VolumeLoss
{
    private const int Founders = 3;
    private const int MinPodsForLossOfGroup = 5;

    private static readonly TimeSpan MaxDelayOfFile = TimeSpan.FromSeconds(15);

    private readonly SimulatedCluster cluster;
    private readonly Fleet fleet;
    private readonly StatefulSetChanges pods;
    private readonly OperatorTerminal terminal;
    private readonly SeededRandom random;
    private readonly int number;
    private readonly KeyLedger[] keys;
    private readonly RecoveryRules rules;

    /// <param name="number">Counts the losses of a run. Each has keys of its own.</param>
    public VolumeLoss(
        SimulatedCluster cluster, Fleet fleet, StatefulSetChanges pods, OperatorTerminal terminal, int number, SeededRandom random)
    {
        this.cluster = cluster;
        this.fleet = fleet;
        this.pods = pods;
        this.terminal = terminal;
        this.number = number;
        this.random = random;
        keys = [.. Enumerable.Range(1, 16).Select(key => new KeyLedger($"{PrefixOf(key)}k{number}.{key}", (100 * number) + key))];
        rules = new RecoveryRules(cluster, terminal, keys);
    }

    private SimulatedProcess AnyNode => random.Pick(Array.FindAll(fleet.Wanted, pod => pod.IsAvailable)).Machine.Process!;

    public void Run()
    {
        var replicas = fleet.Wanted.Length;
        var client = new LedgerClient(cluster, static (_, _) => { }, random.Fork()) { Keys = keys };
        cluster.World.Execute(client.Start);
        var stale = MakeHistory(client);
        var lostId = AnyNode.Views.Current.ClusterId!;
        var table = cluster.Running.MaxBy(process => process.State?.AppliedIndex)!.Spaces.Table;
        client.Stop();
        Lose(stale, table);
        rules.OnLoss(lostId, table, fleet.Wanted);
        Recover();
        foreach (var key in keys)
        {
            rules.Check(key, Read(key.Bytes));
        }

        rules.CheckToken(Read(SystemKeys.Token("admin"u8)));

        // An order may stay, unless it names the running cluster. The pods that were scaled away have kept their volumes.
        var mayStay = !pods.Order.Contains(AnyNode.Views.Current.ClusterId!, StringComparison.Ordinal);
        pods.Order = mayStay && random.Chance(0.7) ? pods.Order : "";
        pods.ScaleTo(replicas);
        AwaitHealth("the former pods return", new RecoveryOperator(cluster, fleet, pods, rules));
    }

    private static string PrefixOf(int key) => key <= 4 ? "" : OperationsRun.Prefix;

    /// <summary>Returns the pod that has missed some writes; null if there is none.</summary>
    private SupervisedNode? MakeHistory(LedgerClient client)
    {
        Write(TimeSpan.FromSeconds(5));
        if (random.Chance(0.3))
        {
            pods.ScaleTo(fleet.Wanted.Length > Founders && random.Chance(0.8) ? Founders : 1);
            fleet.WaitUntil("the cluster has shrunk", () => fleet.Operator.IsHealthy && cluster.Running.Count() == fleet.Wanted.Length);
        }

        var stale = fleet.Wanted.Length > 1 && random.Chance(0.7) ? random.Pick(fleet.Wanted) : null;
        if (stale is not null && random.Chance(0.3))
        {
            // Only its replica of group 0 falls behind.
            var host = stale.Machine.Process!.Host;
            cluster.World.IsBlocked = (one, actor) => one == host && actor.EndsWith("/node/raft", StringComparison.Ordinal);
        }
        else if (stale is not null)
        {
            fleet.Faults.KeepDown(stale);
        }

        // Often nothing changes in group 0 meanwhile.
        client.Keys = random.Chance(0.5) ? keys : Array.FindAll(keys, key => key.Key.Contains('/', StringComparison.Ordinal));
        Write(TimeSpan.FromSeconds(8));
        if (random.Chance(0.15))
        {
            var spread = new SpreadRequest { Prefix = OperationsRun.Prefix, Parts = random.Between(2, 4) };
            terminal.Change(AnyNodeBut(stale), "spread the keys", async services => (await services.Layouts.SpreadAsync(spread)).Failure);
        }

        if (random.Chance(0.4))
        {
            ReplaceAdminToken(AnyNodeBut(stale));
        }

        Write(TimeSpan.FromSeconds(15));
        if (random.Chance(0.7))
        {
            new GroupOutage(cluster, fleet, random.Fork()).TryBegin(client, stale);
        }

        return stale;
    }

    private SimulatedProcess AnyNodeBut(SupervisedNode? stale) =>
        random.Pick(Array.FindAll(fleet.Wanted, pod => pod != stale)).Machine.Process!;

    private void Write(TimeSpan longest) => cluster.World.AdvanceBy(random.Between(TimeSpan.FromSeconds(1), longest));

    private void ReplaceAdminToken(SimulatedProcess node)
    {
        var hash = TokenSecret.HashOf($"replacement {number}");
        var token = new AccessToken("admin", hash, new(["admin"]), node.Host.TimeProvider.GetUtcNow(), CreatedBy: "other", ExpiresAt: null);
        var change = Transaction.Of(TransactionStep.Set(SystemKeys.Token(Encoding.UTF8.GetBytes(token.Name)), token.Write()));
        var outcome = terminal.Ask(node, "a new token", services => services.Main.TransactAsync(change));
        if (outcome.Error is null)
        {
            rules.OnTokenReplaced(hash, outcome.Revision);
        }
    }

    /// <summary>All machines lose power, and some lose volumes. At least one intact volume with backups stays.</summary>
    private void Lose(SupervisedNode? stale, SpaceTable table)
    {
        var wanted = fleet.Wanted;
        cluster.World.IsBlocked = null;
        cluster.ChecksRules = false;
        Array.ForEach(wanted, fleet.Faults.KeepDown);
        var others = fleet.Shuffle(wanted.Where(pod => pod != stale));
        var hasLostFounders = wanted.Length > Founders && random.Chance(0.3);
        var lost = hasLostFounders ? wanted[..Founders] : others[..random.Between(Math.Max(1, wanted.Length / 2), others.Length)];
        if (!hasLostFounders && wanted.Length >= MinPodsForLossOfGroup && !table.IsEmpty && random.Chance(number > 1 ? 0.7 : 0.3))
        {
            // Only some spaces or parts lose their majority.
            var holders = SpaceMembers.Known(random.Pick(table.All.ToArray())).Voters;
            lost = [.. others.Where(pod => holders.Contains(pod.Machine.Node)).Take(2)];
        }

        var keeper = random.Pick(hasLostFounders ? wanted[Founders..] : others);
        foreach (var pod in wanted)
        {
            var losesData = lost.Contains(pod);
            var losesBackups = pod != keeper && losesData && (hasLostFounders || random.Chance(0.3));
            var isDamaged = pod != keeper && !losesBackups && random.Chance(0.08);
            cluster.Log($"{pod} loses: data {losesData}, backups {losesBackups}, a part of its backups {isDamaged}");
            if (losesData)
            {
                pod.Machine.Wipe();
            }

            if (losesBackups)
            {
                pod.Volumes.Backups = new SimulatedBackupDisk();
            }

            if (isDamaged)
            {
                pod.Volumes.Backups.Damage(random.Below);
            }

            // Empty founders often start long before the others.
            var delay = random.Spread(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(losesData ? 5 : 40));
            pod.HeldUntil = cluster.World.Now + TimeSpan.FromSeconds(30) + delay;
        }

        cluster.Counts.VolumeLosses++;
    }

    private void Recover()
    {
        var interval = cluster.Plan.Operations!.FaultInterval;
        Array.ForEach(fleet.All, pod => pod.Volumes.InterruptionRate = interval is null ? 0 : 0.3);
        var faultsEndAt = cluster.World.Now + TimeSpan.FromSeconds(150);
        cluster.World.Execute(() => fleet.Faults.Start(interval));
        var person = new RecoveryOperator(cluster, fleet, pods, rules);
        while (cluster.World.Now < faultsEndAt && !fleet.Operator.IsHealthy)
        {
            Watch(person);
        }

        fleet.Faults.End();
        AwaitHealth("the cluster recovers", person);
    }

    private void AwaitHealth(string what, RecoveryOperator person)
    {
        var deadline = cluster.World.Now + TimeSpan.FromMinutes(5);
        while (!fleet.Operator.IsHealthy || fleet.Wanted.Any(pod => pod.Machine.Process!.Spaces.Table.IsInRepair))
        {
            if (cluster.World.Now > deadline)
            {
                var warnings = string.Join("; ", fleet.Wanted.Select(pod => $"{pod}: {pod.Warning}"));
                Require(false, "a loss has no dead end", $"not within 5 min: {what}; {warnings}; {fleet.Operator.Describe()}");
            }

            Watch(person);
        }
    }

    private void Watch(RecoveryOperator person)
    {
        cluster.World.AdvanceBy(random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1)));
        rules.CheckServingClusters();
        rules.CheckReplacedGroups();
        person.ReadWarnings(MaxDelayOfFile);
    }

    private ReadOutcome Read(byte[] key)
    {
        for (var attempt = 1; ; attempt++)
        {
            var process = AnyNode;
            var reads = new List<ReadOutcome>();
            cluster.World.Execute(() => process.TryUse(
                services => (SystemKeys.Contains(key) ? services.Operations.Main : services.Keys).GetAsync(key), reads.Add));
            terminal.Await($"{process} reads a key", () => reads.Count > 0);
            if (reads[0].Error is null)
            {
                return reads[0];
            }

            // Keys may still be moving.
            Require(attempt < 5, "every key serves after a recovery", $"{process}: {reads[0].Error}");
        }
    }
}
