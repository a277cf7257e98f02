using System.Diagnostics;
using System.Text;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Generator;
using Keva.Benchmarks.Servers;
using Keva.Client;
using Keva.LoadGenerator.Http;
using Keva.LoadGenerator.Jobs;
using Keva.LoadGenerator.Measuring;

namespace Keva.Benchmarks.Scenarios;

/// <summary>Measures what one order of revisions costs, on five nodes with three parts.</summary>
/// <param name="isLocal">Whether to measure only events, on three nodes. Each of those nodes has all parts.</param>
internal sealed class OrderScenario(bool isLocal = false) : IScenario
{
    private const string Event = "order-event";
    private const string LocalEvent = "order-event-3";
    private const int Parts = 3;
    private const int Keys = 20_000;
    private const int ValueBytes = 100;
    private const int ManyWatchers = 1000;

    private static readonly (string Name, string Title)[] All =
    [
        ("order-write-1", "durable writes of spread keys, one connection"),
        ("order-write-64", "durable writes of spread keys, 64 connections to all nodes"),
        ("order-read-64", "linearizable reads of spread keys, 64 connections to all nodes"),
        ("order-gathered", "transactions that read 16 spread keys, 8 at a time, beside a writer"),
        ("order-list", "pages of 1,000 spread keys with their values, beside a writer"),
        (Event, "from the start of a write of a spread key to its event in a watch of all keys, with 20 writes a second"),
        ("order-watchers", "processor time of the other nodes, with 20 writes a second, by the number of watchers on one node"),
    ];

    public IReadOnlyList<(string Name, string Title)> Workloads =>
        isLocal ? [(LocalEvent, "like order-event, but on three nodes, which have all parts")] : All;

    public bool IsInDefaultRun => false;

    public async Task RunAsync(BenchContext context)
    {
        var clusters = new List<KevaCluster>();
        var measurement = new LoadMeasurement(context);
        var needsKeys = Workloads.Any(workload => context.IsWanted(workload.Name) && workload.Name is not (Event or LocalEvent));
        try
        {
            foreach (var build in context.Options.Builds)
            {
                clusters.Add((KevaCluster)await context.StartAsync(new KevaCluster(build, context.Options.Directory, isLocal ? 3 : 5)));
                await clusters[^1].SpaceLeadersAsync(await clusters[^1].SpreadAsync(Parts, context.Cancellation), context.Cancellation);
                await (needsKeys ? measurement.FillAsync(clusters[^1], Keys, ValueBytes) : Task.CompletedTask);
                var warmUp = JobFor(clusters[^1], connections: 64, writeShare: needsKeys ? 0.5 : 1);
                await context.Generator.RunAsync(warmUp with { Seconds = context.Options.ClusterWarmUpSeconds }, context.Cancellation);
            }

            foreach (var (name, title) in Workloads.Where(workload => context.IsWanted(workload.Name)))
            {
                context.Figures.Describe(name, title);
                var able = name is "order-watchers" ? clusters[..1] : clusters;
                await context.TakeTurnsAsync(able, context.Options.Rounds, async (cluster, _) =>
                {
                    await measurement.WaitUntilQuietAsync(clusters);
                    await new Turn(context, name, cluster).RunAsync();
                });
            }
        }
        finally
        {
            await BenchContext.StopAsync(clusters);
        }
    }

    private static LoadJob JobFor(KevaCluster cluster, int connections, double writeShare) => new()
    {
        Dialect = cluster.Dialect,
        Ports = [.. cluster.Nodes.Take(connections).Select(node => node.Port)],
        Connections = connections,
        Threads = GeneratorProcess.ThreadsFor(connections),
        WriteShare = writeShare,
        Keys = Keys,
        ValueBytes = ValueBytes,
        ServerProcesses = [.. cluster.ProcessIds],
    };

    private sealed class Turn(BenchContext context, string workload, KevaCluster cluster)
    {
        private static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(50);
        private static readonly KeySpace Space = new(ValueBytes);

        private string Url => cluster.Nodes[0].Url;

        public async Task RunAsync()
        {
            using var http = new HttpClient();
            await (workload switch
            {
                "order-write-1" => LoadAsync(connections: 1, writeShare: 1),
                "order-write-64" => LoadAsync(connections: 64, writeShare: 1),
                "order-read-64" => LoadAsync(connections: 64, writeShare: 0),
                "order-gathered" => BesideWriterAsync(callers: 8, () => ReadSeveralAsync(http)),
                "order-list" => BesideWriterAsync(callers: 1, () => http.GetByteArrayAsync($"{Url}/v1/storage/keys?values=true")),
                Event or LocalEvent => MeasureEventsAsync(),
                _ => MeasureWatchersAsync(http),
            });
        }

        private static string AnyKey() => Encoding.ASCII.GetString(Space.KeyOf(Random.Shared.Next(Keys)));

        private void Add(Metric metric, double value, string? system = null) =>
            context.Figures.Add(workload, system ?? cluster.Name, metric, value);

        private void AddTimes(IEnumerable<double> milliseconds)
        {
            var sorted = milliseconds.Order().ToArray();
            Add(Metric.P50, sorted[sorted.Length / 2]);
            Add(Metric.P99, sorted[sorted.Length * 99 / 100]);
        }

        private async Task LoadAsync(int connections, double writeShare)
        {
            var job = JobFor(cluster, connections, writeShare);
            var result = await context.Generator.RunAsync(
                job with { Seconds = context.Options.Seconds, WarmUpSeconds = context.Options.WarmUpSeconds }, context.Cancellation);
            Add(Metric.Throughput, result.Requests / result.Seconds);
            Add(Metric.Errors, result.Errors);
            context.Figures.AddCost(workload, cluster.Name, result.ServerProcessorSeconds, result.Requests);
        }

        // The client of release 332313e batches single reads in this form.
        private async Task ReadSeveralAsync(HttpClient http)
        {
            var steps = Enumerable.Range(0, 16).Select(_ => $$"""{"cmd":"get","key":"{{AnyKey()}}"}""");
            using var body = new StringContent($$"""{"then":[{{string.Join(',', steps)}}]}""", Encoding.UTF8, "application/json");
            using var answer = await http.PostAsync($"{Url}/v1/storage/txn", body, context.Cancellation);
            answer.EnsureSuccessStatusCode();
        }

        private async Task BesideWriterAsync(int callers, Func<Task> request)
        {
            var job = JobFor(cluster, connections: 1, writeShare: 1) with { Seconds = context.Options.Seconds };
            var writing = context.Generator.RunAsync(job, context.Cancellation);
            var times = await Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
            {
                var own = new List<double>();
                do
                {
                    var began = Stopwatch.GetTimestamp();
                    await request();
                    own.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                }
                while (!writing.IsCompleted);
                return own;
            }));
            Add(Metric.Throughput, times.Sum(own => own.Count) / (await writing).Seconds);
            AddTimes(times.SelectMany(own => own));
        }

        /// <summary>Writes through all nodes in turn, at random moments.</summary>
        private async Task TrickleAsync(Func<Task> afterWrite, Action beforeWrite)
        {
            using var http = new HttpClient();
            for (var number = 0; number < Math.Max(1, 2 * context.Options.Seconds / WriteInterval.TotalSeconds); number++)
            {
                await Task.Delay(2 * Random.Shared.NextDouble() * WriteInterval, context.Cancellation);
                using var value = new ReadOnlyMemoryContent(Space.Value);
                beforeWrite();
                var url = $"{cluster.Nodes[number % cluster.Nodes.Count].Url}/v1/storage/key/{AnyKey()}";
                using var answer = await http.PutAsync(url, value, context.Cancellation);
                answer.EnsureSuccessStatusCode();
                await afterWrite();
            }
        }

        private async Task MeasureEventsAsync()
        {
            await using var client = new KevaClient(Url);
            var page = await client.ListPageAsync(new KevaRange { Limit = 1 }, context.Cancellation);
            await using var changes = client.WatchAsync("", page.Revision, context.Cancellation).GetAsyncEnumerator(context.Cancellation);
            var times = new List<double>();
            var began = 0L;
            await TrickleAsync(
                async () =>
                {
                    await changes.MoveNextAsync();
                    times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                },
                () => began = Stopwatch.GetTimestamp());
            AddTimes(times);
        }

        private async Task MeasureWatchersAsync(HttpClient http)
        {
            var others = cluster.ProcessIds.Skip(1).ToArray();
            foreach (var count in (int[])[1, ManyWatchers])
            {
                var streams = new List<Stream>();
                while (streams.Count < count)
                {
                    streams.Add(await http.GetStreamAsync($"{Url}/v1/storage/watch", context.Cancellation));
                }

                var before = ProcessUsage.OfAll(others).ProcessorSeconds;
                var began = Stopwatch.GetTimestamp();
                await TrickleAsync(static () => Task.CompletedTask, static () => { });
                var share = (ProcessUsage.OfAll(others).ProcessorSeconds - before) / Stopwatch.GetElapsedTime(began).TotalSeconds;
                Add(Metric.Processor, share / others.Length * 100, FormattableString.Invariant($"{count} watching"));
                streams.ForEach(stream => stream.Dispose());
            }
        }
    }
}
