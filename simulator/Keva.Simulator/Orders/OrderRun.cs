using Keva.Node.Contracts;
using Keva.Simulator.Actors;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Ranges;
using Keva.Simulator.Rules;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Orders;

/// <summary>
/// Spreads keys and brings them back, while nodes crash, stop and pause. Meanwhile clients write pairs of keys, list them, back them up and
/// watch them. In the end every watcher must have all changes, and the idle cluster must commit nothing.
/// </summary>
internal sealed class OrderRun(SimulatedCluster cluster, OrderPlan plan, SeededRandom random)
{
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(25);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly ServiceCaller caller = new(cluster, random.Fork());
    private readonly InlineContext context = new(cluster.World);
    private int running;

    private bool HasSlowLinks => OrderPlan.HasSlowLinks(cluster.Seed);

    private OrderRules Rules => cluster.Rules.Order!;

    private SingleNodeFaults Faults => new(cluster, terminal, random);

    private long Commits => cluster.Rules.Spaces.States.Append(cluster.Rules.Store.State).Sum(state => state.AppliedIndex);

    public void Run()
    {
        Faults.StartAll();
        terminal.Await("all nodes are ready", Faults.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));

        // The watches begin in a cluster with one group.
        string[] prefixes = ["", "", PairClients.Prefix, PairClients.Prefix + "a/"];
        var watchers = prefixes.Select(prefix => new OrderWatcher(cluster, Rules, random.Fork(), prefix) { MustContinue = true }).ToList();
        watchers.ForEach(watcher => watcher.Start());
        var clients = new PairClients(cluster, caller, random.Fork()) { ChecksRealTime = !plan.HasErraticCounters && !HasSlowLinks };
        Enumerable.Range(0, 3).ToList().ForEach(_ => Start(clients.WriteAsync));
        Start(clients.ReadAsync);
        Start(clients.BackUpAsync);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        Require(Spread(), "procedures end", $"the keys cannot be spread");
        if (HasSlowLinks)
        {
            // A write and its answer can now overtake the reading of a clock.
            cluster.Network.SlowDownLinks(random.Fork(), [5, 25, 150]);
        }

        var ordered = new OrderedClient(cluster, caller, random.Fork());
        Start(ordered.RunAsync);
        Start(new RoundPairClient(cluster, caller, random.Fork()).RunAsync);
        for (var step = 0; step < plan.Steps; step++)
        {
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
            random.Pick<Action>([Faults.DisturbOneNode, HasSlowLinks ? Faults.IsolateOneNode : Faults.DisturbOneNode, Move])();
        }

        caller.IsOver = true;
        terminal.Await("the clients have ended", () => running == 0);
        Require(clients.Pairs > 0 && clients.Snapshots > 0, "clients are served", $"{clients.Pairs} pairs, {clients.Snapshots} snapshots");
        cluster.Network.Distance = static (_, _) => TimeSpan.Zero;
        CheckEnd(watchers);
    }

    private void CheckEnd(List<OrderWatcher> watchers)
    {
        watchers.ForEach(watcher => watcher.Stays = true);
        terminal.Await("the move ends", () => cluster.Rules.Spaces.IsMoveOver && !cluster.Rules.Spaces.Table.IsMoveHeld);
        terminal.Await("the watcher of all keys has the last change", () => watchers[0].Known >= Rules.LastRevision);
        var lastCommit = (Count: Commits, At: cluster.World.Now);
        terminal.Await("an idle cluster with watches commits nothing", IsIdle);

        // A reading passes the leader: two idle heartbeats of 175 ms at 1 % drift, and two messages. Without readings, 250 ms would add up.
        var readings = cluster.Running.Select(process => process.Spaces.Revisions.Now).ToArray();
        var apart = (readings.Max() - readings.Min()) / RevisionClock.PerMillisecond;
        Require(plan.HasErraticCounters || apart < 10, "one order: idle counters stay together", $"they are {apart} ms apart");

        bool IsIdle()
        {
            lastCommit = Commits == lastCommit.Count ? lastCommit : (Commits, cluster.World.Now);
            return cluster.World.Now - lastCommit.At > SettleTime;
        }
    }

    private bool Spread() => terminal.Change(Faults.AnyNode, "spread", async services => (await services.Layouts.SpreadAsync(
        new() { Prefix = PairClients.Prefix, Parts = random.Between(1, 4), Together = random.Pick(["", "", "/"]), Force = true })).Failure);

    private void Move() => random.Pick<Func<bool>>(
    [
        Spread,
        Spread,
        () => terminal.Change(Faults.AnyNode, "unspread", async services =>
            (await services.Layouts.UnspreadAsync(PairClients.Prefix, isDryRun: false)).Failure),
        () => terminal.Change(Faults.AnyNode, "move into a space", services =>
            services.Layouts.MoveIntoSpaceAsync(PairClients.Prefix, Space.DefaultReplicas)),
    ])();

    private void Start(Func<Task> client)
    {
        running++;
        cluster.World.Execute(() => context.Run(
            async () =>
            {
                await client();
                return true;
            },
            _ => running--));
    }
}
