using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Generator;
using Keva.Benchmarks.Servers;
using Keva.LoadGenerator.Jobs;

namespace Keva.Benchmarks.Scenarios;

/// <summary>
/// Compares nine nodes with nine spaces to three nodes without spaces. A cgroup holds each node to a small share of a
/// core, so that more nodes have more processor time, as they do on separate machines.
/// </summary>
internal sealed class ScaleScenario : IScenario
{
    public const string ThreeAtLeader = "3 at the leader";
    public const string ThreeAtAny = "3 at any node";
    public const string NineAtAny = "9 at any node";
    public const string NineAtLeaders = "9 at the leaders";

    private const double ShareOfCore = 0.15;
    private const int Three = 3;
    private const int Nine = 9;
    private const int Keys = 999;
    private const int ValueBytes = 100;

    // The nodes accept the connections without a limit. Then the queues get a second to adapt to the limit.
    private const double UnlimitedSeconds = 0.4;
    private const double WarmUpSeconds = UnlimitedSeconds + 1;

    // Both numbers are multiples of three and nine, so all nodes get the same number of connections.
    private static readonly Load[] Loads =
    [
        new("scale-write-144", 1, 144), new("scale-write-864", 1, 864), new("scale-read-144", 0, 144), new("scale-read-864", 0, 864),
    ];

    public IReadOnlyList<(string Name, string Title)> Workloads => [.. Loads.Select(load => (load.Name, load.Title))];

    public bool IsInDefaultRun => false;

    /// <summary>Adds each arrangement's throughput relative to the arrangement of three nodes with the highest median.</summary>
    public static void AddRatios(FigureSet figures, string workload)
    {
        var best = new[] { ThreeAtLeader, ThreeAtAny }.Select(Throughput).MaxBy(figure => figure.Median);
        foreach (var system in (string[])[ThreeAtLeader, ThreeAtAny, NineAtAny, NineAtLeaders])
        {
            foreach (var ratio in Measurement.Ratio(Throughput(system), best)!.Rounds)
            {
                figures.Add(workload, system, Metric.OverBestOfThree, ratio);
            }
        }

        Figure Throughput(string system) => figures.Find(workload, system, Metric.Throughput)!;
    }

    public async Task RunAsync(BenchContext context)
    {
        // Create the cgroups first: if that fails, no time is lost. They can be removed only after the nodes have ended.
        var parent = CgroupParent.OfThisProcess();
        var limits = new List<ProcessorLimit>();
        try
        {
            while (limits.Count < Three + Nine)
            {
                limits.Add(new ProcessorLimit(parent));
            }

            await using var three = await context.StartTodaysAsync(Three);
            await using var nine = await context.StartTodaysAsync(Nine);
            foreach (var (limit, processId) in limits.Zip(three.ProcessIds.Concat(nine.ProcessIds)))
            {
                limit.Add(processId);
            }

            var spaces = Enumerable.Range(1, Nine).Select(number => FormattableString.Invariant($"s{number}/")).ToArray();
            await nine.CreateSpacesAsync(spaces, context.Cancellation);
            await CompareAsync(context, new Side(three, [""], limits[..Three]), new Side(nine, spaces, limits[Three..]));
        }
        finally
        {
            limits.ForEach(limit => limit.Dispose());
        }
    }

    private static async Task CompareAsync(BenchContext context, Side three, Side nine)
    {
        await PrepareAsync(context, three);
        await PrepareAsync(context, nine);
        Arrangement[] arrangements =
        [
            new(ThreeAtLeader, three, IsAtLeaders: true), new(ThreeAtAny, three, IsAtLeaders: false),
            new(NineAtAny, nine, IsAtLeaders: false), new(NineAtLeaders, nine, IsAtLeaders: true),
        ];
        var measurement = new LoadMeasurement(context);
        foreach (var load in Loads.Where(load => context.IsWanted(load.Name)))
        {
            context.Figures.Describe(load.Name, load.Title);
            await context.TakeTurnsAsync(arrangements, context.Options.Rounds, async (arrangement, round) =>
            {
                await measurement.WaitUntilQuietAsync([three.Cluster, nine.Cluster]);
                await MeasureAsync(context, load, arrangement, round);
            });
            AddRatios(context.Figures, load.Name);
        }
    }

    /// <summary>Writes the keys and warms up the nodes, without a limit. More nodes need longer, because they share the cores.</summary>
    private static async Task PrepareAsync(BenchContext context, Side side)
    {
        var job = await JobAsync(context, side, isAtLeaders: false, new Load("warm-up", 0.5, 144));
        foreach (var prefix in side.Prefixes)
        {
            var filling = job with { Kind = LoadKind.Fill, Ports = [job.Ports[0]], Prefixes = [[prefix]], Connections = 16 };
            if (await context.Generator.RunAsync(filling, context.Cancellation) is { Errors: > 0 } result)
            {
                throw new BenchmarkException($"{side.Cluster.Nodes.Count} nodes did not accept their keys: {result.FirstError}");
            }
        }

        var seconds = context.Options.ClusterWarmUpSeconds * side.Cluster.Nodes.Count / Three;
        var warm = await context.Generator.RunAsync(job with { Seconds = seconds }, context.Cancellation);
        var leaders = (await LeadersAsync(context, side)).Distinct().Count();
        BenchContext.Progress(
            $"{side.Cluster.Nodes.Count} nodes are warm, and {leaders} of them lead; {warm.Errors} errors {warm.FirstError}");
    }

    private static async Task MeasureAsync(BenchContext context, Load load, Arrangement arrangement, int round)
    {
        var (system, side, isAtLeaders) = arrangement;
        var job = await JobAsync(context, side, isAtLeaders, load) with { WarmUpSeconds = WarmUpSeconds, Seed = round + 1 };
        var running = context.Generator.RunAsync(job, context.Cancellation);
        await Task.Delay(TimeSpan.FromSeconds(UnlimitedSeconds), context.Cancellation);
        side.Limits.ForEach(limit => limit.Set(ShareOfCore));
        var result = await running;

        // Without the limit, the nodes finish the abandoned requests sooner.
        side.Limits.ForEach(limit => limit.Set(null));
        if (result.Requests == 0)
        {
            throw new BenchmarkException($"'{system}' answered no request of {load.Name}; try more --seconds. {result.FirstError}");
        }

        var perSecond = result.Requests / result.Seconds;
        Add(Metric.Throughput, perSecond);
        Add(Metric.Errors, result.Errors);
        Add(Metric.ProcessorPerRequest, result.ServerProcessorSeconds / result.Requests * 1e6);
        Add(Metric.Processor, result.ServerProcessorSeconds / result.Seconds / side.Cluster.Nodes.Count * 100);
        BenchContext.Progress($"{load.Name} round {round + 1} {system}: {perSecond:#,0}/s, {result.Errors} errors {result.FirstError}");

        void Add(Metric metric, double value) => context.Figures.Add(load.Name, system, metric, value);
    }

    private static async Task<LoadJob> JobAsync(BenchContext context, Side side, bool isAtLeaders, Load load)
    {
        var nodes = isAtLeaders ? await LeadersAsync(context, side) : side.Cluster.Nodes;
        return new LoadJob
        {
            Dialect = side.Cluster.Dialect,
            Ports = [.. nodes.Select(node => node.Port)],
            Prefixes = [.. nodes.Select((_, place) => isAtLeaders ? [side.Prefixes[place]] : side.Prefixes)],
            Connections = load.Connections,
            Threads = GeneratorProcess.ThreadsFor(load.Connections),
            Seconds = context.Options.Seconds,
            WriteShare = load.WriteShare,
            Keys = Keys / side.Prefixes.Length,
            ValueBytes = ValueBytes,
            ServerProcesses = [.. side.Cluster.ProcessIds],
        };
    }

    /// <summary>Returns the leader for each prefix.</summary>
    private static async Task<IReadOnlyList<ServerNode>> LeadersAsync(BenchContext context, Side side) => side.Prefixes is [""]
        ? [await side.Cluster.LeaderAsync(context.Cancellation)]
        : await side.Cluster.SpaceLeadersAsync(side.Prefixes, context.Cancellation);

    private sealed record Load(string Name, double WriteShare, int Connections)
    {
        public string Title => (WriteShare > 0 ? "durable writes" : "linearizable reads") + FormattableString.Invariant(
            $", {Connections} connections: 9 nodes with 9 spaces against 3 nodes, each node held to {ShareOfCore * 100:0}% of a core");
    }

    /// <param name="Prefixes">The cluster's spaces, or only the empty prefix.</param>
    private sealed record Side(KevaCluster Cluster, string[] Prefixes, List<ProcessorLimit> Limits);

    private sealed record Arrangement(string System, Side Side, bool IsAtLeaders);
}
