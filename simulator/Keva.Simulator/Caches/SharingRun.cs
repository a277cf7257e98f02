using System.Collections.Immutable;
using System.Text;
using Keva.Api;
using Keva.Client;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Memory;
using Keva.Simulator.Faults;
using Keva.Simulator.Losses;
using Keva.Simulator.Workload;
using Keva.Simulator.World;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Caches;

/// <summary>One application fills its quota, a small cache evicts its own keys, and a script uses up the idempotency records.</summary>
/// <param name="spread">Spreads a prefix, or begins to.</param>
/// <param name="waitUntilWhole">Waits until all nodes are ready, and nothing moves.</param>
internal sealed class SharingRun(SimulatedCluster cluster, SeededRandom random, Action<string> spread, Action waitUntilWhole)
{
    public const string Thumbnails = "thumbs/";

    private const string Reports = "reports/";
    private const string Shared = "shared/";
    private const int QuotaBytes = 40_000;
    private const int ValueBytes = 400;
    private const int WritesPerBurst = 8;

    // Each write of a burst has up to two keys.
    private const int BurstBytes = 2 * WritesPerBurst * (ValueBytes + 100);

    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);

    private readonly OperatorTerminal terminal = new(cluster);
    private readonly RetryingClient client = new(cluster, random.Fork());
    private int lastNumber;

    public static ImmutableArray<Quota> Quotas { get; } = [new(Reports, QuotaBytes), new(Thumbnails, QuotaBytes)];

    private SingleNodeFaults Faults => new(cluster, terminal, random);

    public void Run()
    {
        // The store's own limit must not explain a refusal.
        cluster.Budgets = cluster.Plan.Capacity.Budgets with { MaxDataBytes = MemoryBudgets.Unlimited.MaxDataBytes };
        cluster.Running.ToList().ForEach(process => process.Memory.Budgets = cluster.Budgets);
        waitUntilWhole();
        cluster.World.AdvanceBy(SettleTime);
        FillQuota(isSpread: random.Chance(0.5));
        FillThumbnails();

        // The records take much memory on each node.
        if (cluster.Machines.Count == 3 && random.Chance(0.6))
        {
            UseUpRecords();
        }
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private TransactionStep NewKey(string prefix) => TransactionStep.Set(Bytes($"{prefix}{++lastNumber}"), new byte[ValueBytes]);

    private long HighestUseOf(int quota) => cluster.Running.Max(process => process.Memory.QuotaBytes[quota]);

    private void FillQuota(bool isSpread)
    {
        KevaFailure? refusal = null;
        for (var burst = 0; refusal is null; burst++)
        {
            Require(burst < 200, "a quota holds", $"{Reports} takes {HighestUseOf(0)} bytes, and no write is refused");
            if (isSpread && burst == 2)
            {
                spread(Reports);
            }

            if (burst == 4 && cluster.Plan.Cache!.HasFaults)
            {
                Faults.DisturbOneNode();
            }

            var outcomes = TrySend([.. Enumerable.Range(0, WritesPerBurst).Select(_ => NextReport())]);
            refusal = outcomes.Select(outcome => outcome.Error).FirstOrDefault(error => error?.Error == KevaError.StoreFull);
        }

        Require(refusal.Message.Contains($"'{Reports}'", StringComparison.Ordinal), "a refusal names its quota", $"{refusal.Message}");
        Require(refusal.Used > QuotaBytes - (2 * (ValueBytes + 100)), "a quota refuses only what does not fit", $"{refusal.Message}");
        waitUntilWhole();
        RestartOneNode();

        // The leaders of parts hear of each other's writes a moment later.
        var most = isSpread ? QuotaBytes + (2 * BurstBytes) : QuotaBytes;
        Require(HighestUseOf(0) <= most, "a quota holds", $"{Reports} takes {HighestUseOf(0)} bytes of {QuotaBytes}");
        CheckCounts(isSpread);
        Call(Transaction.Of(NewKey("other/")));
        for (var number = 1; number <= lastNumber; number += 2)
        {
            Call(Transaction.Of(TransactionStep.Delete(Bytes($"{Reports}{number}"))));
        }

        cluster.World.AdvanceBy(SettleTime);
        Call(Transaction.Of(NewKey(Reports)));
    }

    private ICommand NextReport()
    {
        if (random.Chance(0.5))
        {
            return new SentBatch([NextCall(), NextCall()], Bytes($"reports-{lastNumber}")).Command;
        }

        return new Transaction([], random.Chance(0.3) ? [NewKey(Reports), NewKey(Reports)] : [NewKey(Reports)], []);

        KevaTransaction NextCall() => new() { Then = [KevaCommand.Set($"{Reports}{++lastNumber}", new byte[ValueBytes])] };
    }

    private void RestartOneNode()
    {
        var machine = random.Pick(cluster.Machines);
        cluster.World.Execute(() => cluster.Crash(machine));
        cluster.World.Execute(() => cluster.Start(machine));
        waitUntilWhole();
        cluster.World.AdvanceBy(SettleTime);
    }

    /// <summary>Each key counts on three nodes if it is spread, and otherwise on all.</summary>
    private void CheckCounts(bool isSpread)
    {
        var stored = Enumerable.Range(1, lastNumber)
            .Select(number => Call(Transaction.Of(TransactionStep.Get(Bytes($"{Reports}{number}")))).Steps[0])
            .Where(record => !record.IsNone)
            .Sum(record => RecordCharge.Of(record));
        var counted = cluster.Running.Sum(process => process.Memory.QuotaBytes[0]);
        var replicas = isSpread ? 3 : cluster.Machines.Count;
        Require(counted == replicas * stored, "a quota counts exactly", $"the nodes count {counted} bytes for {replicas} times {stored}");
    }

    private void FillThumbnails()
    {
        if (random.Chance(0.5))
        {
            spread(Thumbnails);
            waitUntilWhole();
        }

        var others = cluster.Running.Sum(process => process.Memory.Capacity.UsedBytes - process.Memory.QuotaBytes[1]);
        for (var written = 0; written < 3 * QuotaBytes; written += ValueBytes)
        {
            Call(Transaction.Of(NewKey(Thumbnails)));
        }

        cluster.World.AdvanceBy(SettleTime);
        var percent = 100 * HighestUseOf(1) / QuotaBytes;
        var left = cluster.Running.Sum(process => process.Memory.Capacity.UsedBytes - process.Memory.QuotaBytes[1]);
        Require(percent is >= 75 and <= 95, "a cache makes room in its quota", $"{Thumbnails} takes {percent} % of its quota");
        Require(left >= 0.9 * others, "a quota evicts only its own keys", $"the other keys have shrunk from {others} to {left} bytes");
    }

    private void UseUpRecords()
    {
        // In a round, only a group other than group 0 votes on its records.
        if (random.Chance(0.8))
        {
            terminal.Change(Faults.AnyNode, "create a space", services =>
                services.Spaces.CreateAsync(Bytes(Shared), force: true, movesKeys: false, Space.DefaultReplicas));
            waitUntilWhole();
        }

        var large = Bytes(Shared + "large");
        Call(Transaction.Of(TransactionStep.Set(large, new byte[1_000_000])));
        var isFull = false;
        for (var count = 0; !isFull; count++)
        {
            Require(count < 75, "the reserve is closed to the largest owner", $"a script has stored {count} records of 1 MB");
            isFull = IsRefused("script", TransactionStep.Get(large), NewKey(Shared));
        }

        RestartOneNode();
        Require(IsRefused("script", NewKey(Shared)), "the reserve is closed to the largest owner", $"the script writes after a restart");
        Require(!IsRefused("shop", NewKey(Shared)), "other tokens use the reserve", $"a write is refused");
        Require(!IsRefused("shop", NewKey(Shared), NewKey(CacheRun.Cache)), "other tokens use the reserve", $"a round is refused");
        Require(IsRefused("script", NewKey(Shared), NewKey(CacheRun.Cache)), "the reserve is closed to the largest owner", $"in a round");
    }

    /// <summary>Whether a write with an idempotency key is refused for lack of records.</summary>
    private bool IsRefused(string token, params TransactionStep[] steps)
    {
        var transaction = new Transaction([], [.. steps], []) { IdempotencyKey = Bytes($"shared-{++lastNumber}") };
        for (var attempt = 0; ; attempt++)
        {
            Require(attempt < 20, "procedures end", $"a write of '{token}' gets no answer");
            if (TrySend([transaction], token) is [{ Error: null or { Error: KevaError.Busy } } outcome])
            {
                return outcome.Error is not null;
            }
        }
    }

    /// <summary>Sends each transaction once, all at the same time. Returns the answers that come soon.</summary>
    private List<WriteOutcome> TrySend(ICommand[] transactions, string? token = null)
    {
        var outcomes = new List<WriteOutcome>();
        terminal.Await("a node is ready", () => cluster.Running.Any(process => process.IsReady && !process.Host.IsPaused));
        foreach (var transaction in transactions)
        {
            var request = new WriteRequest(transaction) { Caller = token };
            cluster.World.Execute(() => Faults.AnyNode.TryCall(store => store.WriteAsync(request), outcomes.Add));
        }

        var deadline = cluster.World.Now + SettleTime;
        do
        {
            cluster.World.AdvanceBy(TimeSpan.FromMilliseconds(200));
        }
        while (outcomes.Count < transactions.Length && cluster.World.Now < deadline);
        return [.. outcomes];
    }

    private TransactionResult Call(Transaction transaction) => client.Call(terminal, transaction);
}
