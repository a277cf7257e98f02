using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Generator;
using Keva.Benchmarks.Reports;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.Client;
using Keva.ClientDriver;

namespace Keva.Benchmarks.Outages;

/// <summary>Causes trouble for a new cluster of each build, and measures what applications notice.</summary>
/// <param name="size">The number of nodes.</param>
internal abstract class OutageTrial(int size) : IScenario
{
    public static readonly OutageTrial[] All = [.. OfSize(1), .. OfSize(3)];

    protected const int WarmUpSeconds = 3;

    protected static readonly Metric Recovery = new("recovery_seconds", "s until all calls succeed", 1);
    protected static readonly Metric Offered = new("offered_over_planned", "calls ÷ planned calls", 2);

    private static readonly Metric Refused = new("refused_calls", "refused calls", 0);
    private static readonly Metric Unknown = new("calls_with_unknown_outcome", "unknown outcomes", 0);
    private static readonly Metric DriverShare = new("driver_cpu_percent_of_a_core", "driver's CPU % of a core", 0);

    public abstract IReadOnlyList<(string Name, string Title)> Workloads { get; }

    /// <summary>The budgets of each workload.</summary>
    public abstract IReadOnlyList<(Metric Metric, Bound Bound)> Aims { get; }

    public bool IsInDefaultRun => false;

    protected static (Metric, Bound) RecoveryAim => (Recovery, Bound.AtMost(5, " s"));

    /// <summary>A trial proves nothing if the driver cannot offer its load.</summary>
    protected static (Metric, Bound) OfferedAim => (Offered, Bound.AtLeast(0.9));

    protected int Size => size;

    /// <summary>How long the trouble lasts without <c>--minutes</c>.</summary>
    protected abstract double DefaultMinutes { get; }

    public Task RunAsync(BenchContext context)
    {
        foreach (var (name, title) in Workloads)
        {
            context.Figures.Describe(name, FormattableString.Invariant($"{title}, for {TroubleSeconds(context)} s"));
        }

        return context.TakeTurnsAsync(context.Options.Builds, context.Options.Rounds, (build, _) => MeasureAsync(context, build));
    }

    protected abstract Task MeasureAsync(BenchContext context, KevaBuild build);

    protected string NameOf(string kind) => FormattableString.Invariant($"{kind}-{size}");

    protected int TroubleSeconds(BenchContext context) => (int)Math.Ceiling(60 * (context.Options.Minutes ?? DefaultMinutes));

    /// <summary>How long the load continues after the trouble. It must continue well beyond the aim.</summary>
    protected static int RecoverySeconds(BenchContext context) => Math.Max(10, (int)Math.Ceiling(context.Options.Seconds));

    protected static string AddressesOf(KevaCluster cluster) => string.Join(',', cluster.Nodes.Select(node => node.Url));

    /// <param name="commit">The commit whose client the driver uses; null for today's client.</param>
    protected static async Task<GeneratorProcess> StartDriverAsync(BenchContext context, KevaCluster cluster, string? commit) =>
        new(await DrivenStores.DriverOfAsync(cluster, commit, context.Cancellation), KevaBuild.Name, AddressesOf(cluster));

    protected static Task<PhasedResult> DriveAsync(BenchContext context, GeneratorProcess driver, PhasedRound round) =>
        driver.RunAsync<Round, PhasedResult>(round, context.Cancellation);

    /// <summary>Adds the figures of the calls that began during the trouble.</summary>
    protected static void AddCalls(BenchContext context, string workload, string system, Phase phase, PhaseResult result)
    {
        context.Figures.Add(workload, system, Offered, result.Calls / (phase.PerSecond * phase.Seconds));
        context.Figures.Add(workload, system, DriverShare, result.ProcessorSeconds / phase.Seconds * 100);
        context.Figures.Add(workload, system, Refused, result.Failures.Where(kind => !IsUnknown(kind.Key)).Sum(kind => kind.Value));
        context.Figures.Add(workload, system, Unknown, result.Failures.Where(kind => IsUnknown(kind.Key)).Sum(kind => kind.Value));
        ShowFailures($"{workload} {system}", result);
    }

    protected static void ShowFailures(string subject, PhaseResult result)
    {
        var failures = result.Failures.Select(kind => FormattableString.Invariant($", {kind.Value:#,0} {kind.Key}"));
        BenchContext.Progress($"{subject}: {result.Calls:#,0} calls{string.Concat(failures)}");
    }

    /// <summary>Whether the application must assume that its write may have happened.</summary>
    private static bool IsUnknown(string code) =>
        code is KevaException.NoAnswer or "outcome_unknown" or "internal" or PhaseResult.Cancelled;

    private static OutageTrial[] OfSize(int nodes) =>
        [.. OverloadTrial.AllOf(nodes), new SlowSyncTrial(nodes), new FullDiskTrial(nodes), new IdleClientsTrial(nodes)];
}
