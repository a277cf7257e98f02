using System.Diagnostics;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Servers;
using Keva.Client;

namespace Keva.Benchmarks.Scenarios;

/// <summary>Measures the job queue. Each worker has its own client and runs one job at a time, so workers race as processes do.</summary>
internal sealed class QueueScenario : IScenario
{
    public const string OneWorker = "queue-1";
    public const string EightWorkers = "queue-8";
    public const string ReadyBacklog = "queue-8-ready";
    public const string DelayedBacklog = "queue-8-delayed";
    public const string Idle = "queue-idle";

    private const int Workers = 8;
    private const int Backlog = 100_000;
    private const int JobsPerSecondOfRound = 1000;

    public IReadOnlyList<(string Name, string Title)> Workloads { get; } =
    [
        (OneWorker, "empty jobs, one worker"),
        (EightWorkers, "empty jobs, eight workers"),
        (ReadyBacklog, "empty jobs, eight workers, with 100,000 more jobs ready"),
        (DelayedBacklog, "empty jobs, eight workers, with 100,000 more jobs delayed"),
        (Idle, "the writes of eight workers without jobs"),
    ];

    public async Task RunAsync(BenchContext context)
    {
        await using var cluster = await context.StartCurrentAsync();
        var url = (await cluster.LeaderAsync(context.Cancellation)).Url;
        var load = new LoadMeasurement(context);
        var wanted = Workloads.Where(workload => context.IsWanted(workload.Name)).ToArray();
        foreach (var (name, title) in wanted)
        {
            context.Figures.Describe(name, title);
            var delay = name == DelayedBacklog ? TimeSpan.FromDays(1) : TimeSpan.Zero;
            await AddAsync(url, name, name is ReadyBacklog or DelayedBacklog ? Backlog : 0, delay);
        }

        await RunJobsAsync(cluster, url, "warm-up", context.Options.ClusterWarmUpSeconds, context.Cancellation);
        await context.TakeTurnsAsync(wanted, context.Options.Rounds, async (workload, round) =>
        {
            await load.WaitUntilQuietAsync([cluster]);
            if (workload.Name == Idle)
            {
                var writes = await CountIdleWritesAsync(url, context.Options.Seconds, context.Cancellation);
                context.Figures.Add(Idle, KevaBuild.Name, Metric.Writes, writes);
                return;
            }

            var (jobs, seconds, used) = await RunJobsAsync(cluster, url, workload.Name, context.Options.Seconds, context.Cancellation);
            context.Figures.Add(workload.Name, KevaBuild.Name, Metric.Jobs, jobs / seconds);
            context.Figures.AddCost(workload.Name, KevaBuild.Name, used, jobs);
            BenchContext.Progress($"{workload.Name} round {round + 1}: {jobs / seconds:#,0} {Metric.Jobs.Heading}");
        });
    }

    private static async Task AddAsync(string url, string name, int count, TimeSpan delay)
    {
        await using var keva = new KevaClient(url);
        var queue = new KevaQueue<int>(keva, name);
        foreach (var chunk in Enumerable.Range(0, count).Chunk(128))
        {
            await keva.TransactAsync(new KevaTransaction { Then = [.. chunk.Select(job => queue.CreateAddCommand(job, delay))] });
        }
    }

    private static async Task<(int Jobs, double Seconds, double ProcessorSeconds)> RunJobsAsync(
        KevaCluster cluster, string url, string name, double seconds, CancellationToken cancellation)
    {
        var jobs = (int)Math.Ceiling(seconds * JobsPerSecondOfRound);
        await AddAsync(url, name, jobs, TimeSpan.Zero);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var finished = 0;
        var (began, used) = (Stopwatch.GetTimestamp(), cluster.ProcessorSeconds);
        await WorkAsync(url, name, () => Interlocked.Increment(ref finished) == jobs ? stop.CancelAsync() : Task.CompletedTask, stop.Token);
        return (finished, Stopwatch.GetElapsedTime(began).TotalSeconds, cluster.ProcessorSeconds - used);
    }

    private static async Task<double> CountIdleWritesAsync(string url, double seconds, CancellationToken cancellation)
    {
        await using var keva = new KevaClient(url);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var working = WorkAsync(url, Idle, () => Task.CompletedTask, stop.Token);

        // Each worker writes once when it starts.
        await Task.Delay(TimeSpan.FromSeconds(1), cancellation);
        var before = await keva.Operations.GetClusterAsync(cancellation);
        await Task.Delay(TimeSpan.FromSeconds(seconds), cancellation);
        var after = await keva.Operations.GetClusterAsync(cancellation);
        await stop.CancelAsync();
        await working;
        return after.CommitIndex - before.CommitIndex;
    }

    private static Task WorkAsync(string url, string name, Func<Task> handler, CancellationToken stop) =>
        Task.WhenAll(Enumerable.Range(0, name == OneWorker ? 1 : Workers).Select(async _ =>
        {
            await using var keva = new KevaClient(url);
            await new KevaQueue<int>(keva, name).WorkAsync((_, _) => handler(), options: null, stop);
        }));
}
