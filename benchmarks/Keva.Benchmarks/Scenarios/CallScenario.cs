using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Generator;
using Keva.Benchmarks.Servers;
using Keva.ClientDriver;

namespace Keva.Benchmarks.Scenarios;

/// <summary>Compares what an application gets from one node, from three nodes and from Redis, each through its .NET client.</summary>
internal sealed class CallScenario : IScenario
{
    private const string ThreeNodes = "3 nodes";
    private const int ManyCallers = 64;
    private const int BurstCalls = 10_000;

    private static readonly (string Name, string Title, CallKind Kind)[] Calls =
    [
        ("get", "gets", CallKind.Get),
        ("set", "sets", CallKind.Set),
        ("conditional", "conditional sets", CallKind.ConditionalSet),
        ("increment", "increments", CallKind.Increment),
    ];

    private readonly Row[] allRows;
    private readonly int nodes;

    private CallScenario(int nodes, IEnumerable<Row> rows)
    {
        this.nodes = nodes;
        allRows = [.. rows];
    }

    /// <summary>Only these workloads are compared with Redis.</summary>
    public static CallScenario Plain { get; } = new(
        nodes: 1,
        [
            .. Calls.Select(call => new Row($"call-{call.Name}-1", $"{call.Title} of one caller", call.Kind, Callers: 1)),
            .. Calls.Select(call => new Row($"call-{call.Name}-64", $"{call.Title} of 64 callers", call.Kind, ManyCallers)),

            // The bursts come late, because a burst may leave a client with thousands of connections.
            .. Calls.Select(call =>
                new Row($"call-{call.Name}-burst", $"10,000 {call.Title} at once", call.Kind, BurstCalls, IsBurst: true)),
            new("call-mirror", "reads of one caller from a mirror of 1,000 keys", CallKind.MirrorRead, Callers: 1),
        ]);

    /// <summary>These workloads have their own clients, because the runtime optimises a client for the paths that it takes first.</summary>
    public static CallScenario Traced { get; } = new(
        nodes: 1,
        from call in Calls
        where call.Kind is not CallKind.ConditionalSet
        select new Row($"call-{call.Name}-64-traced", $"{call.Title} of 64 traced callers", call.Kind, ManyCallers, IsTraced: true));

    public static CallScenario OnThreeNodes { get; } = new(
        nodes: 3,
        from call in Calls
        where call.Kind is CallKind.ConditionalSet or CallKind.Increment
        select new Row($"call-{call.Name}-64-three-nodes", $"{call.Title} of 64 callers on three nodes", call.Kind, ManyCallers));

    public IReadOnlyList<(string Name, string Title)> Workloads => [.. allRows.Select(row => (row.Name, row.Title))];

    public bool IsInDefaultRun => false;

    public async Task RunAsync(BenchContext context)
    {
        await using var stores = new DrivenStores(context);
        foreach (var build in context.Options.Builds)
        {
            await stores.StartKevaAsync(build, nodes);
        }

        if (context.Options.IsAgainstRedis && this == Plain)
        {
            await stores.StartKevaAsync(KevaBuild.Current with { SystemName = ThreeNodes }, size: 3);
            await stores.StartRedisAsync();
        }

        var rows = Array.FindAll(allRows, row => context.IsWanted(row.Name));
        foreach (var row in rows.Where(row => row.Kind != CallKind.MirrorRead).DistinctBy(row => row.Kind))
        {
            await WarmUpAsync(context, stores, row.RoundOf(ManyCallers, context.Options.ClusterWarmUpSeconds));
        }

        foreach (var row in rows)
        {
            // A client takes other paths for a lone call, so the runtime must optimise those, too.
            await WarmUpAsync(context, stores, row.RoundOf(Math.Min(row.Callers, ManyCallers), context.Options.Seconds));
            await MeasureAsync(context, stores, row);
        }
    }

    // The client of an older commit may have no mirror.
    private static DrivenStore[] StoresFor(CallRound calls, DrivenStores stores) =>
        [.. stores.All.Where(store => calls.Kind != CallKind.MirrorRead || store.Cluster is RedisServer or { Name: KevaBuild.Name })];

    private static Task WarmUpAsync(BenchContext context, DrivenStores stores, CallRound calls) =>
        context.TakeTurnsAsync(StoresFor(calls, stores), rounds: 1, (store, _) => store.RunAsync(calls, context.Cancellation));

    private static Task MeasureAsync(BenchContext context, DrivenStores stores, Row row)
    {
        var load = new LoadMeasurement(context);
        var calls = row.RoundOf(row.Callers, row.IsBurst ? 0 : context.Options.Seconds);
        context.Figures.Describe(row.Name, row.Title);
        return context.TakeTurnsAsync(StoresFor(calls, stores), context.Options.Rounds, async (store, round) =>
        {
            await load.WaitUntilQuietAsync(stores.Clusters);
            var result = await store.RunAsync(calls, context.Cancellation);
            if (row.IsBurst)
            {
                context.Figures.Add(row.Name, store.Cluster.Name, Metric.Time, result.Seconds * 1000);
                context.Figures.Add(row.Name, store.Cluster.Name, Metric.DriverSockets, store.Driver.CountSockets());
            }

            load.Record(row.Name, store.Cluster.Name, round, result);
        });
    }

    private sealed record Row(string Name, string What, CallKind Kind, int Callers, bool IsBurst = false, bool IsTraced = false)
    {
        public string Title => $"{What}, through the .NET client";

        public CallRound RoundOf(int callers, double seconds) => new(Kind, callers, seconds, IsTraced);
    }
}
