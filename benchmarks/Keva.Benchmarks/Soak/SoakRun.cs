using System.Diagnostics;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>One soak, from the start of its cluster to its figures.</summary>
internal sealed class SoakRun(BenchContext context, SoakCluster cluster)
{
    private const double DefaultMinutes = 120;
    private const int Periods = 12;
    private const string PeriodTable = "soak-over-time";
    private const string TrendTable = "soak-trends";

    private static readonly TimeSpan MaxSampleInterval = TimeSpan.FromSeconds(5);

    private readonly TimeSpan duration = TimeSpan.FromMinutes(context.Options.Minutes ?? DefaultMinutes);
    private readonly SoakOperator admin = new(cluster, context.Cancellation);
    private readonly ResourceSampler resources = new(cluster);
    private readonly Latencies latencies = new();
    private readonly Stopwatch clock = new();

    /// <summary>Returns whether all answers were right, and all resources have levelled off.</summary>
    public async Task<bool> RunAsync()
    {
        context.Figures.Describe(PeriodTable, "each period, up to this minute; the resources are medians, but open files are the minimum");
        context.Figures.Describe(TrendTable, "the same resources, as the soak judges them");
        await admin.StartAsync();
        await using var client = cluster.Connect(string.Join(',', cluster.Urls));
        await Archive.WriteAsync(client, cluster.Record.Runs + 1, context.Cancellation);
        cluster.Save(cluster.Record with { Runs = cluster.Record.Runs + 1 });

        await using var callers = new PacedCallers(SoakScenario.Name, cluster.Urls, addresses => cluster.Connect(addresses));
        var queue = new QueueLoad(callers);
        queue.Start();
        new SteadyLoad(callers).Start(hasSessionKeys: true);
        new FeatureLoad(callers, cluster, latencies).Start();
        clock.Start();
        await RunTogetherAsync(DisturbAsync, stop => MeasureAsync(callers, stop), stop => VerifyAsync(callers, stop));

        await callers.FinishAsync(context.Cancellation);
        queue.CheckAllJobsRan();
        await CheckArchiveAsync(client, callers);
        await admin.CheckCopyAsync();
        Report(callers);
        return callers.Errors == 0 && resources.Growing == 0;
    }

    /// <summary>The first failure cancels the other tasks, so that a failed soak does not go on for hours.</summary>
    private Task RunTogetherAsync(params Func<CancellationToken, Task>[] tasks) => Parallel.ForEachAsync(
        tasks,
        new ParallelOptions { MaxDegreeOfParallelism = tasks.Length, CancellationToken = context.Cancellation },
        async (task, stop) => await task(stop));

    // Kill in the middle of each minute, so that the soak ends with a whole cluster.
    private async Task DisturbAsync(CancellationToken stop)
    {
        while (TimeSpan.FromMinutes(Math.Floor(clock.Elapsed.TotalMinutes + 0.5) + 0.5) is var next && next < duration)
        {
            await WaitUntilAsync(next, stop);
            await admin.DisturbAsync();
        }
    }

    private async Task MeasureAsync(PacedCallers callers, CancellationToken stop)
    {
        var samplesOfPeriod = (int)Math.Ceiling(duration / Periods / MaxSampleInterval);
        var interval = duration / Periods / samplesOfPeriod;
        var before = cluster.Record;
        var (samples, writes, shownMinutes) = (0, 0L, 0);
        for (var period = 1; period <= Periods; period++)
        {
            while (samples < period * samplesOfPeriod)
            {
                await WaitUntilAsync(++samples * interval, stop);
                resources.Sample();
                if ((int)clock.Elapsed.TotalMinutes > shownMinutes)
                {
                    shownMinutes = (int)clock.Elapsed.TotalMinutes;
                    BenchContext.Progress(
                        $"soak minute {shownMinutes}: {callers.Writes} writes, {callers.Errors} errors; {resources.Latest}");
                }
            }

            var total = callers.Writes;
            var column = FormattableString.Invariant($"{duration.TotalMinutes * period / Periods:0.##}");
            foreach (var (metric, value) in latencies.EndPeriod().Concat(resources.EndPeriod()).Prepend((Metric.Writes, total - writes)))
            {
                context.Figures.Add(PeriodTable, column, metric, value);
            }

            writes = total;
            cluster.Save(before with { Minutes = before.Minutes + clock.Elapsed.TotalMinutes, Writes = before.Writes + total });
        }
    }

    private async Task VerifyAsync(PacedCallers callers, CancellationToken stop)
    {
        var seconds = FormattableString.Invariant($"{duration.TotalSeconds:0}s");
        string[] command = ["verify", "--duration", seconds, "--rate", "20", "--all-spaces", "--format", "json"];
        var result = await cluster.TryAskAsync(command, stop).WaitAsync(duration + SoakCluster.CommandDeadline, stop);
        await File.WriteAllTextAsync(cluster.PathOf("verify.json"), result.Output, stop);
        callers.Check(result.ExitCode == 0, $"'keva verify' has exited with {result.ExitCode}. {result.Errors}{result.Output}");
    }

    private async Task CheckArchiveAsync(KevaClient client, PacedCallers callers)
    {
        var damaged = await Archive.FindDamagedAsync(client, cluster.Record.Runs, context.Cancellation);
        callers.Check(damaged.Count == 0, $"{damaged.Count} old keys are lost or wrong, such as {damaged.FirstOrDefault()}");
    }

    private void Report(PacedCallers callers)
    {
        Add(Metric.Writes, callers.Writes);
        Add(Metric.Kills, admin.Kills);
        Add(Metric.Replacements, admin.Replacements);
        Add(Metric.Renewals, admin.Renewals);
        Add(Metric.Failures, callers.Failures);
        Add(Metric.Errors, callers.Errors);
        Add(Metric.Growing, resources.Growing);
        Add(Metric.SoakedMinutes, cluster.Record.Minutes);
        Add(Metric.SoakedWrites, cluster.Record.Writes);
        resources.RecordTrends(context.Figures, TrendTable);

        void Add(Metric metric, double value) => context.Figures.Add(SoakScenario.Name, KevaBuild.Name, metric, value);
    }

    private Task WaitUntilAsync(TimeSpan time, CancellationToken stop) =>
        Task.Delay(TimeSpan.FromTicks(Math.Max(0, (time - clock.Elapsed).Ticks)), stop);
}
