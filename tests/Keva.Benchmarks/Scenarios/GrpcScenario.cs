using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Servers;

namespace Keva.Benchmarks.Scenarios;

/// <summary>Drives Keva's port for etcd's clients, and etcd itself, with the same gRPC client.</summary>
internal sealed class GrpcScenario : IScenario
{
    private readonly Workload[] workloads =
    [
        new("grpc-write", 1, Target.Leader, 64),
        new("grpc-write-unshared", 1, Target.Leader, 64) { IsUnshared = true },
        new("grpc-read", 0, Target.Leader, 64),
        new("grpc-read-unshared", 0, Target.Leader, 64) { IsUnshared = true },
    ];

    private readonly Use[] uses =
    [
        new("grpc-renew", "renewals of 1,000 leases on one stream", (client, seconds) => client.RenewAsync(seconds)),
        new("grpc-page", "pages of 500 keys, 64 under way", (client, seconds) => client.ReadPagesAsync(seconds)),
        new("grpc-watchers", "writes that reach 1,000 watchers, one at a time", (client, seconds) => client.WriteToWatchersAsync(seconds)),
    ];

    public IReadOnlyList<(string Name, string Title)> Workloads =>
        [.. workloads.Select(workload => (workload.Name, workload.Title)), .. uses.Select(use => (use.Name, use.Title))];

    public bool IsInDefaultRun => false;

    public async Task RunAsync(BenchContext context)
    {
        await using var keva = await context.StartAsync(new KevaCluster(KevaBuild.Current, context.Options.Directory, speaksEtcd: true));
        await using var etcd = context.Options.IsAgainstEtcd ? await context.StartAsync(new EtcdCluster(context.Options.Directory)) : null;
        var load = new LoadMeasurement(context);
        foreach (var workload in workloads.Where(workload => context.IsWanted(workload.Name)))
        {
            await load.RunAsync(etcd is null ? [(workload, keva)] : [(workload, keva), (workload, etcd)]);
        }

        await MeasureUsesAsync(context, etcd is null ? [keva] : [keva, etcd]);
    }

    private async Task MeasureUsesAsync(BenchContext context, ServerCluster[] clusters)
    {
        var prepared = new HashSet<ServerCluster>();
        foreach (var use in uses.Where(use => context.IsWanted(use.Name)))
        {
            context.Figures.Describe(use.Name, use.Title);
            await context.TakeTurnsAsync(clusters, context.Options.Rounds, async (cluster, round) =>
            {
                using var client = new EtcdWorkloads(cluster.PortOf(await cluster.LeaderAsync(context.Cancellation)));
                await (prepared.Add(cluster) ? client.PrepareAsync() : Task.CompletedTask);
                await use.RunAsync(client, round == 0 ? context.Options.Seconds : 0);
                var rate = await use.RunAsync(client, context.Options.Seconds);
                context.Figures.Add(use.Name, cluster.Name, Metric.Throughput, rate);
                BenchContext.Progress($"{use.Name} round {round + 1} {cluster.Name}: {rate:#,0}/s");
            });
        }
    }

    private sealed record Use(string Name, string Title, Func<EtcdWorkloads, double, Task<double>> RunAsync);
}
