using Keva.Api;
using Keva.Node.Gateway;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.World;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Operations;

/// <summary>
/// A supervisor makes a few changes as the manual describes them, while clients write, nodes crash and links fail. Afterwards the cluster
/// must become healthy, by itself or with the commands that its status names.
/// </summary>
internal sealed class OperationsRun
{
    public const string Prefix = "shop/";

    private const int MaxRoundsOfAdvice = 10;

    /// <summary>A cluster must be healthy this long after the last fault or the last command, unless its status names a command.</summary>
    private static readonly TimeSpan HealingTime = TimeSpan.FromSeconds(90);

    private readonly SimulatedCluster cluster;
    private readonly OperationsPlan plan;
    private readonly SeededRandom random;
    private readonly OperatorTerminal terminal;
    private readonly Fleet fleet;
    private readonly StatefulSetChanges pods;
    private readonly KeyLedger[] keys;

    public OperationsRun(SimulatedCluster cluster, OperationsPlan plan, SeededRandom random)
    {
        this.cluster = cluster;
        this.plan = plan;
        this.random = random;
        terminal = new OperatorTerminal(cluster);
        fleet = new Fleet(cluster, Revive, random.Fork());
        pods = new StatefulSetChanges(cluster, fleet, random.Fork());
        keys = [.. Enumerable.Range(1, 12).Select(number => new KeyLedger($"{(number <= 4 ? "" : Prefix)}k{number}", number))];
    }

    private SimulatedProcess AnyNode => random.Pick(fleet.Wanted).Machine.Process!;

    public void Run()
    {
        var servers = new ServerChanges(cluster, plan, fleet, random.Fork());
        Action makeChange = plan.IsStatefulSet ? pods.MakeOne : servers.MakeOne;
        if (plan.IsStatefulSet)
        {
            // The chart's seed is one name, which stands for all pods that run at the time.
            cluster.SeedList = () => cluster.Machines.Take(StatefulSetChanges.MaxPods);
            pods.Apply(plan.Nodes, maxDelay: TimeSpan.Zero);
        }

        fleet.Start(plan.Nodes);
        fleet.WaitUntil("the cluster forms", () => fleet.Operator.IsHealthy);
        PlaceKeys();

        var client = new LedgerClient(cluster, CheckRead, random.Fork()) { Keys = keys };
        cluster.World.Execute(client.Start);
        cluster.World.Execute(() => fleet.Faults.Start(plan.FaultInterval));
        for (var change = 0; change < plan.Changes; change++)
        {
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5)));
            fleet.WaitUntilAvailable();
            makeChange();
            fleet.WaitUntilAvailable();
        }

        fleet.Faults.End();
        CheckMembersStay();
        Heal();
        client.Stop();
        terminal.Await("all writes have ended", () => client.IsIdle);
        CheckKeys();
        for (var loss = 1; loss <= plan.Losses; loss++)
        {
            new VolumeLoss(cluster, fleet, pods, terminal, loss, random.Fork()).Run();
        }
    }

    private static void CheckRead(KeyLedger key, ReadOutcome read)
    {
        var version = read.Found ? KeyLedger.VersionOf(read.Value.Span) : 0;
        Require(!key.WasRefused(version), "a refused write never takes effect", $"{key.Key} has version {version}");
        Require(
            key.IsAtLeast(read, key.Acknowledged),
            "an acknowledged write is never lost",
            $"{key.Key} has version {version}, but version {key.Acknowledged} was acknowledged");
    }

    private void Revive(SupervisedNode node)
    {
        if (plan.IsStatefulSet)
        {
            pods.Apply(Math.Max(3, node.Machine.Number), maxDelay: TimeSpan.FromSeconds(15));
        }
        else
        {
            node.IsWanted = true;
        }
    }

    private void PlaceKeys()
    {
        if (plan.Keys == KeyPlacement.MainGroup)
        {
            return;
        }

        var spread = new SpreadRequest { Prefix = Prefix, Parts = random.Between(2, 3) };
        fleet.WaitUntil("the keys get their groups", () => terminal.Change(AnyNode, $"place {Prefix}", async services =>
            plan.Keys == KeyPlacement.Space
                ? await services.Layouts.MoveIntoSpaceAsync(Prefix, Space.DefaultReplicas)
                : (await services.Layouts.SpreadAsync(spread)).Failure));

        // In some runs, the first change meets the move.
        var waitsForMove = random.Chance(0.7);
        fleet.WaitUntil("the groups serve", () => !cluster.Rules.Spaces.Table.IsEmpty && fleet.Operator.IsHealthy
            && (cluster.Rules.Spaces.IsMoveOver || !waitsForMove));
    }

    private void CheckMembersStay()
    {
        if (plan.IsStatefulSet || plan.LeaveOnStop || plan.DeadServerCleanup > TimeSpan.Zero)
        {
            return;
        }

        foreach (var node in fleet.All.Except(fleet.Operator.Removed))
        {
            var wasRemoved = cluster.Rules.Raft.Configurations.WasRemoved(node.Machine.Node);
            Require(!wasRemoved, "a change of votes removes no member", $"nobody has asked to remove {node}");
        }
    }

    private void Heal()
    {
        // Leave the nodes the time to do what their settings promise.
        var patience = plan.IsStatefulSet || plan.DeadServerCleanup > TimeSpan.Zero ? HealingTime : TimeSpan.FromSeconds(10);
        for (var round = 0; !IsHealthyWithin(patience); round++)
        {
            var hasActed = round < MaxRoundsOfAdvice && fleet.Operator.FollowAdvice();
            if (!hasActed && !IsHealthyWithin(HealingTime - patience))
            {
                Require(
                    round < MaxRoundsOfAdvice && fleet.Operator.FollowAdvice(),
                    "the cluster heals, or its status names a command",
                    $"{fleet.Operator.Describe()}");
            }
        }
    }

    private bool IsHealthyWithin(TimeSpan time)
    {
        var deadline = cluster.World.Now + time;
        while (!fleet.Operator.IsHealthy && cluster.World.Now < deadline)
        {
            cluster.World.AdvanceBy(TimeSpan.FromMilliseconds(500));
        }

        return fleet.Operator.IsHealthy;
    }

    private void CheckKeys()
    {
        foreach (var key in keys)
        {
            var process = AnyNode;
            var reads = new List<ReadOutcome>();
            cluster.World.Execute(() => process.TryCall(store => store.GetAsync(key.Bytes), reads.Add));
            terminal.Await($"{process} reads {key.Key}", () => reads.Count > 0);
            Require(reads[0].Error is null, "a healthy cluster serves", $"{process} cannot read {key.Key}: {reads[0].Error}");
            CheckRead(key, reads[0]);
        }
    }
}
