using System.Text;
using Keva.Api;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Plans;
using Keva.Simulator.Situations;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Caches;

/// <summary>
/// Writes five times the limit to a spread cache, beside long-lived keys that may be evicted, too. Meanwhile clients count, and their
/// counters move. Then a node gets a lower limit, and finally keys expire in an outage.
/// </summary>
internal sealed class CacheRun(SimulatedCluster cluster, CachePlan plan, SeededRandom random)
{
    public const string Cache = "cache/";
    public const string Logins = "login/";

    private const int ValueBytes = 1500;
    private const int LoginCount = 25;

    // Nodes report their use to the leaders, and count their keys, only a few times a second.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly RetryingClient client = new(cluster, random.Fork());

    private SingleNodeFaults Faults => new(cluster, terminal, random);

    private double HighestUse =>
        cluster.Running.Max(process => (double)process.Memory.Capacity.UsedBytes / process.Memory.Capacity.MaxBytes);

    public void Run()
    {
        Prepare();
        var counters = new CounterClients(client, random.Fork());
        cluster.World.Execute(counters.Start);
        FillCache();
        terminal.Await("all increments are answered", () => counters.AreDone);
        WaitUntilWhole();
        CheckUse("after five times the limit was written");

        var shrunk = cluster.Running.MaxBy(process => process.Memory.Capacity.UsedBytes)!.Memory;
        shrunk.Budgets = shrunk.Budgets with { MaxDataBytes = CachePlan.MaxBytes * 3 / 4 };
        CheckUse("after a limit was lowered");
        counters.CheckSums(key => Call(Transaction.Of(TransactionStep.Get(key))).Steps[0]);
        CheckOutage();
        new SharingRun(cluster, random, prefix => Require(Spread(prefix), "procedures end", $"{prefix} cannot be spread"), WaitUntilWhole)
            .Run();
    }

    private static byte[] KeyOf(string prefix, int number) => Encoding.UTF8.GetBytes($"{prefix}{number}");

    private static Transaction Set(string prefix, int number, TimeSpan timeToLive) => Transaction.Of(
        TransactionStep.Set(KeyOf(prefix, number), new byte[ValueBytes]) with { TimeToLive = (long)timeToLive.TotalMilliseconds });

    private void Prepare()
    {
        Faults.StartAll();
        WaitUntilWhole();
        Require(Spread(Cache), "procedures end", $"the cache cannot be spread");
        if (plan.HasSpace)
        {
            terminal.Change(Faults.AnyNode, "create a space", services =>
                services.Spaces.CreateAsync(Encoding.UTF8.GetBytes(Logins), force: true, movesKeys: false, Space.DefaultReplicas));
        }

        WaitUntilWhole();
        for (var number = 0; number < LoginCount; number++)
        {
            Call(Set(Logins, number, TimeSpan.FromHours(24)));
        }
    }

    private void FillCache()
    {
        const int Writers = 3;
        const int Keys = 5 * CachePlan.MaxBytes / ValueBytes;
        var (begun, done) = (0, 0);
        for (var writer = 0; writer < Writers; writer++)
        {
            cluster.World.Execute(WriteNext);
        }

        for (var round = 0; done < Keys; round++)
        {
            Require(round < 100, "procedures end", $"the cache has taken only {done} of {Keys} keys");
            if (plan.HasFaults)
            {
                Faults.DisturbOneNode();
            }

            MoveCounters(isSpread: round % 2 == 0);
            cluster.World.AdvanceBy(random.Between(TimeSpan.FromSeconds(2), SettleTime));
        }

        void WriteNext()
        {
            if (begun < Keys)
            {
                client.Send(Set(Cache, begun++, TimeSpan.FromHours(1)), _ =>
                {
                    done++;
                    cluster.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(100)), WriteNext);
                });
            }
        }
    }

    private void MoveCounters(bool isSpread)
    {
        if (isSpread)
        {
            Spread(CounterClients.Prefix);
            return;
        }

        // The plan's estimate does not know that the cache makes room.
        terminal.Change(Faults.AnyNode, "unspread the counters", async services =>
            (await services.Layouts.UnspreadAsync(CounterClients.Prefix, isDryRun: false, ignoresCapacity: true)).Failure);
    }

    private bool Spread(string prefix) => terminal.Change(Faults.AnyNode, $"spread {prefix}", async services =>
        (await services.Layouts.SpreadAsync(new SpreadRequest { Prefix = prefix, Parts = plan.Parts, Force = true })).Failure);

    private void WaitUntilWhole() => terminal.Await("all nodes are ready, and nothing moves", () => Faults.AreAllReady()
        && cluster.Running.Select(process => process.Spaces.Table)
            .All(table => table.StoredLayout is null or { IsSettled: true } && table.All.All(space => space.IsSettled)));

    private void CheckUse(string when)
    {
        cluster.World.AdvanceBy(SettleTime);
        CountMinorGroups();
        var percent = Math.Round(100 * HighestUse);
        Require(HighestUse <= 0.95, "a cache makes room", $"{when}, the fullest node uses {percent} %");
        Require(HighestUse >= 0.85, "a cache evicts no more than it must", $"{when}, the fullest node uses {percent} %");
        for (var number = 0; number < LoginCount; number++)
        {
            var login = Call(Transaction.Of(TransactionStep.Get(KeyOf(Logins, number)))).Steps[0];
            Require(!login.IsNone, "long-lived keys go last", $"{when}, {Logins}{number} is gone");
        }
    }

    /// <summary>A group evicts whole keys. So a part whose share of one step of eviction is less than a key could evict too much.</summary>
    private void CountMinorGroups()
    {
        const double Step = 0.03;
        var fullest = cluster.Running.MaxBy(process => (double)process.Memory.Capacity.UsedBytes / process.Memory.Capacity.MaxBytes)!;
        var parts = fullest.Spaces.Table.All.Where(space => space.IsPart).Select(part => part.Group).ToHashSet();
        var sizes = fullest.Memory.GroupSizes.Where(size => parts.Contains(size.Group.Value)).Select(size => size.UsedBytes).ToArray();
        if (sizes.Any(bytes => bytes > ValueBytes && Step * bytes < ValueBytes && 2 * bytes < sizes.Max()))
        {
            cluster.Situations.Count(Situation.CacheWithMinorGroup);
        }
    }

    /// <summary>Counters expire while no group has a majority. Clients read them, or count on, as soon as a node takes requests.</summary>
    private void CheckOutage()
    {
        var timeToLive = TimeSpan.FromMinutes(2);
        var keys = Enumerable.Range(0, 8).Select(number => KeyOf(CounterClients.Prefix + "window", number)).ToArray();
        Array.ForEach(keys, key => Call(Count(key, 100)));

        // A survivor lets requests wait for the election, so that they are the first that the new leader gets.
        cluster.World.Execute(() => cluster.Machines.Skip(random.Chance(0.8) ? 1 : 0).ToList().ForEach(cluster.Crash));
        cluster.World.AdvanceBy(2 * timeToLive);
        cluster.World.Execute(() => cluster.Machines.ToList().ForEach(cluster.Start));

        var values = new List<long>();
        foreach (var key in keys)
        {
            var request = random.Chance(0.5) ? Count(key, 1) : Transaction.Of(TransactionStep.Get(key));
            cluster.World.Execute(() => client.Send(request, result => values.Add(CounterClients.ValueOf(result.Steps[0]))));
        }

        terminal.Await("answers after the outage", () => values.Count == keys.Length);
        Require(values.Max() <= 1, "no overdue key is served", $"a counter that has expired in the outage is {values.Max()}");

        Transaction Count(byte[] key, int amount) =>
            client.Once(TransactionStep.Increment(key, amount) with { TimeToLive = (long)timeToLive.TotalMilliseconds });
    }

    private TransactionResult Call(Transaction transaction) => client.Call(terminal, transaction);
}
