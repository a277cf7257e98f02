using System.Diagnostics;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Reports;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.ClientDriver;

namespace Keva.Benchmarks.Outages;

/// <summary>Measures the processor time of all nodes without clients, and then with clients that make no calls.</summary>
internal sealed class IdleClientsTrial(int size) : OutageTrial(size)
{
    private const int Clients = 300;
    private const int Spaces = 20;

    private static readonly Metric Alone = Metric.Processor.Of("without clients");
    private static readonly Metric Added = Metric.Processor.Of("added by the clients");

    public override IReadOnlyList<(string Name, string Title)> Workloads => [(Workload, "300 idle .NET clients, and 20 spaces")];

    public override IReadOnlyList<(Metric Metric, Bound Bound)> Aims => [(Added, Bound.AtMost(5, "%"))];

    protected override double DefaultMinutes => 0.5;

    private string Workload => NameOf("idle-clients");

    protected override async Task MeasureAsync(BenchContext context, KevaBuild build)
    {
        await using var cluster = new KevaCluster(build, context.Options.Directory, Size);
        await context.StartNodesAsync(cluster);
        string[] prefixes = [.. Enumerable.Range(0, Spaces).Select(number => FormattableString.Invariant($"space{number}/"))];
        await cluster.CreateSpacesAsync(prefixes, context.Cancellation);
        await cluster.SpaceLeadersAsync(prefixes, context.Cancellation);
        var alone = await MeasurePercentAsync(context, cluster);

        await using var driver = await StartDriverAsync(context, cluster, build.Commit);
        await DriveAsync(context, driver, new PhasedRound(PhasedCall.Get, Clients, Phases: []));
        var withClients = await MeasurePercentAsync(context, cluster);
        context.Figures.Add(Workload, cluster.Name, Alone, alone);
        context.Figures.Add(Workload, cluster.Name, Added, withClients - alone);
    }

    private async Task<double> MeasurePercentAsync(BenchContext context, KevaCluster cluster)
    {
        // Meanwhile, the cluster balances the leaders of new spaces, and new clients check the members.
        await Task.Delay(TimeSpan.FromSeconds(context.Options.Seconds), context.Cancellation);
        var begin = Stopwatch.GetTimestamp();
        var before = cluster.ProcessorSeconds;
        await Task.Delay(TimeSpan.FromSeconds(TroubleSeconds(context)), context.Cancellation);
        return (cluster.ProcessorSeconds - before) / Stopwatch.GetElapsedTime(begin).TotalSeconds * 100;
    }
}
