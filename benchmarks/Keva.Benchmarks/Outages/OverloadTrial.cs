using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Generator;
using Keva.Benchmarks.Reports;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.ClientDriver;

namespace Keva.Benchmarks.Outages;

/// <summary>Measures the capacity of limited nodes, offers several times that capacity, and then half of it.</summary>
internal sealed class OverloadTrial(int size, OverloadTrial.Setup setup) : OutageTrial(size)
{
    private const int Clients = 4;
    private const int Small = 200;
    private const int Large = 30_000;

    private static readonly Metric Capacity = new("capacity_per_second", "capacity/s", 0);
    private static readonly Metric Successes = new("successes_over_capacity", "successes ÷ capacity", 2);
    private static readonly Metric LateSuccesses = Successes.Of("last third");
    private static readonly Metric LostLocks = new("lost_locks", "lost locks", 0);
    private static readonly Metric Prompt = new("prompt_seconds", "s until all calls take under 1 s", 1);

    public override IReadOnlyList<(string Name, string Title)> Workloads =>
        [.. Factors.Select(factor => (WorkloadOf(factor), FormattableString.Invariant($"{factor} times the capacity: {setup.Title}")))];

    public override IReadOnlyList<(Metric Metric, Bound Bound)> Aims => IsHttp
        ? [OfferedAim, RecoveryAim]
        : [OfferedAim, (Successes, Bound.AtLeast(0.8)), (LateSuccesses, Bound.AtLeast(0.8)), (LostLocks, Bound.AtMost(0, "")), RecoveryAim];

    protected override double DefaultMinutes => 1;

    private bool IsHttp => setup.Call == PhasedCall.HttpSet;

    private int[] Factors => IsHttp ? [10] : [3, 10];

    /// <summary>The limits are so low that one core can offer ten times the capacity.</summary>
    public static OverloadTrial[] AllOf(int nodes) =>
    [
        new(nodes, new Setup("disk-small", Small, Callers: 512) { JournalKilobytes = 300 }),
        new(nodes, new Setup("disk-large", Large, Callers: 32) { JournalKilobytes = 2700 }),
        new(nodes, new Setup("cpu-small", Small, Callers: 1024) { ShareOfCore = 0.05 }),
        new(nodes, new Setup("cpu-large", Large, Callers: 64) { ShareOfCore = 0.1 }),
        new(nodes, new Setup("http-small", Small, Callers: 128) { ShareOfCore = 0.05, Call = PhasedCall.HttpSet }),
    ];

    protected override async Task MeasureAsync(BenchContext context, KevaBuild build)
    {
        // A cgroup can be removed only after its node has ended.
        var limits = new List<ProcessorLimit>();
        try
        {
            await using var cluster = new KevaCluster(build, context.Options.Directory, Size);
            var disks = setup.JournalKilobytes > 0 ? await cluster.UseSlowDisksAsync(context.Cancellation) : null;
            await context.StartNodesAsync(cluster);
            await using var driver = await StartDriverAsync(context, cluster, build.Commit);

            // The warm-up is gentle, so that it leaves no work for the time in which the capacity is measured.
            await DriveAsync(context, driver, RoundOf(new Phase(WarmUpSeconds, PerSecond: 100)));
            disks?.LimitJournals(setup.JournalKilobytes);
            foreach (var node in cluster.Nodes.Where(_ => setup.ShareOfCore is not null))
            {
                limits.Add(new ProcessorLimit(CgroupParent.OfThisProcess()));
                limits[^1].Add(node.ProcessId);
                limits[^1].Set(setup.ShareOfCore);
            }

            var capacity = await MeasureCapacityAsync(context, driver);
            foreach (var factor in Factors.Where(factor => context.IsWanted(WorkloadOf(factor))))
            {
                await OverloadAsync(context, driver, cluster.Name, capacity, factor);
            }

            // Killed nodes need processor time to end.
            limits.ForEach(limit => limit.Set(null));
        }
        finally
        {
            limits.ForEach(limit => limit.Dispose());
        }
    }

    private async Task<double> MeasureCapacityAsync(BenchContext context, GeneratorProcess driver)
    {
        var seconds = WarmUpSeconds + (int)Math.Ceiling(context.Options.Seconds);
        var result = await DriveAsync(context, driver, RoundOf(new Phase(seconds) { Callers = setup.Callers }));
        var capacity = result.Successes[WarmUpSeconds..].Average();
        ShowFailures(FormattableString.Invariant($"{NameOf("overload")}-{setup.Name}, capacity {capacity:#,0}/s"), result.Phases[0]);
        BenchmarkException.ThrowUnless(capacity > 0, "no call succeeds on the limited nodes");
        BenchmarkException.ThrowUnless(
            setup.JournalKilobytes == 0 || capacity * setup.ValueBytes < 2 * setup.JournalKilobytes * 1000,
            "the journals write much more than their limit, so slow-disk.c does not see their writes");
        return capacity;
    }

    private async Task OverloadAsync(BenchContext context, GeneratorProcess driver, string system, double capacity, int factor)
    {
        var overload = new Phase(TroubleSeconds(context), factor * capacity);
        var calm = new Phase(RecoverySeconds(context), capacity / 2) { SlowAfter = TimeSpan.FromSeconds(1) };
        var result = await DriveAsync(context, driver, RoundOf(overload, calm) with { HoldsLocks = true });

        var workload = WorkloadOf(factor);
        var successes = result.Successes[..overload.Seconds];
        context.Figures.Add(workload, system, Capacity, capacity);
        context.Figures.Add(workload, system, Successes, successes.Average() / capacity);
        context.Figures.Add(workload, system, LateSuccesses, successes[(overload.Seconds * 2 / 3)..].Average() / capacity);
        AddCalls(context, workload, system, overload, result.Phases[0]);
        context.Figures.Add(workload, system, LostLocks, result.LostLocks);
        context.Figures.Add(workload, system, Recovery, result.Phases[1].LastFailure);
        context.Figures.Add(workload, system, Prompt, result.Phases[1].LastSlowCall);
        ShowFailures($"{workload} {system}, afterwards", result.Phases[1]);
        BenchContext.Progress($"{workload} {system}, successes in each second: {string.Join(' ', result.Successes)}");
    }

    private PhasedRound RoundOf(params Phase[] phases) => new(setup.Call, Clients, phases) { ValueBytes = setup.ValueBytes };

    private string WorkloadOf(int factor) => FormattableString.Invariant($"{NameOf("overload")}-{setup.Name}-{factor}x");

    /// <summary>The load, and the limit of each node.</summary>
    /// <param name="Callers">How many callers keep the nodes busy while the capacity is measured.</param>
    internal sealed record Setup(string Name, int ValueBytes, int Callers)
    {
        public PhasedCall Call { get; init; } = PhasedCall.Set;

        /// <summary>The throughput of a journal each second; zero for no limit.</summary>
        public int JournalKilobytes { get; init; }

        public double? ShareOfCore { get; init; }

        public string Title => FormattableString.Invariant($"sets of {ValueBytes:#,0} bytes by {Sender}, with {Limit} for each node");

        private string Sender => Call == PhasedCall.HttpSet ? "plain HTTP" : "the .NET client";

        private string Limit => ShareOfCore is null
            ? FormattableString.Invariant($"a journal of {JournalKilobytes:#,0} KB/s")
            : FormattableString.Invariant($"{ShareOfCore:0%} of a core");
    }
}
