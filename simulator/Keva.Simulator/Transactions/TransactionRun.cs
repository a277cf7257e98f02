using Keva.Simulator.Actors;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Ranges;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;
using static Keva.Simulator.Transactions.TransactionClients;

namespace Keva.Simulator.Transactions;

/// <summary>
/// Clients combine keys of parts, of a space and of group 0, while the keys move and <see cref="RoundFaults"/> hit the rounds. In the end
/// no key may be held, and the <see cref="SerializabilityChecker"/> must explain all that the clients have seen.
/// </summary>
internal sealed class TransactionRun
{
    private const string Served = "transactions: groups that answer serve";
    private const int Writers = 3;

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(8);

    private readonly SimulatedCluster cluster;
    private readonly TransactionPlan plan;
    private readonly SeededRandom random;
    private readonly TransactionHistory history = new();
    private readonly OperatorTerminal terminal;
    private readonly ServiceCaller caller;
    private readonly SingleNodeFaults nodes;
    private readonly TransactionClients clients;
    private readonly SnapshotClients snapshots;
    private int running;

    public TransactionRun(SimulatedCluster cluster, TransactionPlan plan, SeededRandom random)
    {
        (this.cluster, this.plan, this.random) = (cluster, plan, random);
        terminal = new OperatorTerminal(cluster);
        caller = new ServiceCaller(cluster, random.Fork());
        nodes = new SingleNodeFaults(cluster, terminal, random.Fork());
        snapshots = new SnapshotClients(cluster, caller, history, random.Fork());
        clients = new TransactionClients(cluster, caller, history, snapshots, random.Fork());
    }

    public void Run()
    {
        Found();
        var watcher = Watch("", change => history.Events.Add(WatchEvent.Of(change)));
        Watch(random.Pick(Prefixes));
        Watch(random.Pick(Keys));
        terminal.Await("the watch begins", () => watcher.Known is not null);
        Start(() => clients.SetAllAsync(Keys));
        Enumerable.Range(0, Writers).ToList().ForEach(_ => Start(clients.WriteAsync));
        Array.ForEach<Func<Task>>([clients.RepeatAsync, clients.UseSessionsAsync, snapshots.ReadAsync, snapshots.BackUpAsync], Start);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(1));
        Require(Spread(), "procedures end", $"the keys cannot be spread");
        if (plan.HasSlowLinks)
        {
            cluster.Network.SlowDownLinks(random.Fork(), [5, 25, 60]);
        }

        var faults = cluster.RoundFaults = new RoundFaults(cluster, terminal, nodes, random.Fork());
        for (var step = 0; step < plan.Steps; step++)
        {
            cluster.World.AdvanceBy(random.Spread(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
            random.Pick<Action>([faults.Inject, faults.Inject, faults.Inject, Move, () => faults.StallRounds(Move)])();
        }

        cluster.RoundFaults = null;
        cluster.Network.Distance = static (_, _) => TimeSpan.Zero;
        terminal.Await("the move ends under load", () => cluster.Rules.Spaces.Table.Layout.IsSettled);
        caller.IsOver = true;
        terminal.Await("the clients have ended", () => running == 0);
        CheckEnd(watcher);
    }

    private void Found()
    {
        nodes.StartAll();
        terminal.Await("all nodes are ready", nodes.AreAllReady);
        cluster.World.AdvanceBy(TimeSpan.FromSeconds(2));
        terminal.Change(nodes.AnyNode, "create a space", services =>
            services.Spaces.CreateAsync(Bytes(SpacePrefix), force: true, movesKeys: false, Space.DefaultReplicas));
    }

    private void CheckEnd(OrderWatcher watcher)
    {
        watcher.Stays = true;
        cluster.World.AdvanceBy(SettleTime);

        // No request helps the groups meanwhile.
        terminal.Await("all holds and lifetimes end", () => cluster.Rules.Spaces.States.Append(cluster.Rules.Store.State).All(IsAtRest));
        var before = terminal.Run("a list", () => snapshots.ListAsync(""));
        var session = terminal.Run("a session", () => clients.CreateSessionAsync(TimeSpan.FromHours(1)));
        var written = terminal.Run("a write of all keys", () => clients.SetAllAsync(Keys, session));
        var hasEnded = terminal.TryRun(() => clients.EndSessionAsync(session), SettleTime);
        var after = terminal.Run("a list", () => snapshots.ListAsync(""));
        Require(before is not null && written is not null && hasEnded && after is not null, Served, $"a healthy cluster refuses a request");
        terminal.Await("the watcher has the last change", () => watcher.Known >= cluster.Rules.Order!.LastRevision);
        new SerializabilityChecker(history, Keys).Check();
        var ends = history.Events.FindAll(change => change.Revision > written!.Revision);
        Require(
            ends.TrueForAll(end => end.Revision == ends[0].Revision && end.Revision <= after!.Revision),
            "transactions: a session's keys end at one revision",
            $"{string.Join(", ", ends)}");
        cluster.Log($"{history.Requests.Count(request => request.Answer is not null)} of {history.Requests.Count} requests were served");
    }

    private static bool IsAtRest(StateMachine group) =>
        group.Rounds.Hold is null && Keys.All(key => !group.TryGet(Bytes(key), out var record) || !record.HasLifetime);

    private OrderWatcher Watch(string prefix, Action<KeyChange>? onChange = null)
    {
        var watcher = new OrderWatcher(cluster, cluster.Rules.Order!, random.Fork(), prefix) { MustContinue = true, OnChange = onChange };
        watcher.Start();
        return watcher;
    }

    private bool Spread() => terminal.Change(nodes.AnyNode, "spread", async services => (await services.Layouts.SpreadAsync(
        new() { Prefix = SpreadPrefix, Parts = random.Between(2, 4), Together = random.Pick(["", "", "/"]), Force = true })).Failure);

    private void Move() => random.Pick<Func<bool>>(
    [
        Spread,
        Spread,
        () => terminal.Change(nodes.AnyNode, "unspread", async services =>
            (await services.Layouts.UnspreadAsync(SpreadPrefix, isDryRun: false)).Failure),
        () => terminal.Change(nodes.AnyNode, "move into a space", services =>
            services.Layouts.MoveIntoSpaceAsync(SpreadPrefix, Space.DefaultReplicas)),
    ])();

    private void Start(Func<Task> client)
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
