using System.Diagnostics;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>Measures the memory at which nodes settle under a <see cref="SteadyLoad"/>.</summary>
internal sealed class SteadyMemoryScenario : IScenario
{
    private const string Name = "steady-memory";
    private const string Title = "the largest of three nodes with three parts: 40 writes of 30 KB a second, watches, sessions and locks";
    private const double DefaultMinutes = 5;
    private const double MeasuredShare = 0.2;
    private const int Parts = 3;

    public IReadOnlyList<(string Name, string Title)> Workloads => [(Name, Title)];

    public bool IsInDefaultRun => false;

    public Task RunAsync(BenchContext context)
    {
        context.Figures.Describe(Name, Title);

        // The load is paced, so the builds need not take turns.
        var recording = new Lock();
        return Task.WhenAll(context.Options.Builds.Select(build => MeasureAsync(context, build, (metric, value) =>
        {
            lock (recording)
            {
                context.Figures.Add(Name, build.SystemName, metric, value);
            }
        })));
    }

    private static async Task MeasureAsync(BenchContext context, KevaBuild build, Action<Metric, double> record)
    {
        var duration = TimeSpan.FromMinutes(context.Options.Minutes ?? DefaultMinutes);
        await using var cluster = (KevaCluster)await context.StartAsync(new KevaCluster(build, context.Options.Directory));
        await cluster.SpaceLeadersAsync(await cluster.SpreadAsync(Parts, context.Cancellation), context.Cancellation);
        string[] urls = [.. cluster.Nodes.Select(node => node.Url)];
        await using var load = new PacedCallers(cluster.Name, urls, addresses => new KevaClient(addresses));
        new SteadyLoad(load).Start(hasSessionKeys: false);
        var began = Stopwatch.GetTimestamp();
        await Task.Delay(duration * (1 - MeasuredShare), context.Cancellation);
        for (var round = 0; round < context.Options.Rounds; round++)
        {
            await Task.Delay(duration * MeasuredShare / context.Options.Rounds, context.Cancellation);
            record(Metric.Memory, DataCostMeasurement.MemoryOf(cluster) / 1e6);
        }

        record(Metric.Throughput, load.Writes / Stopwatch.GetElapsedTime(began).TotalSeconds);
        await load.FinishAsync(context.Cancellation);
        record(Metric.Failures, load.Failures);
        record(Metric.Errors, load.Errors);
    }
}
