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

    public IReadOnlyList<(string Name, string Title)> Workloads => [.. workloads.Select(workload => (workload.Name, workload.Title))];

    public bool IsInDefaultRun => false;

    public async Task RunAsync(BenchContext context)
    {
        await using var keva = await context.StartAsync(new KevaCluster(KevaBuild.Today, context.Options.Directory, speaksEtcd: true));
        await using var etcd = context.Options.IsAgainstEtcd ? await context.StartAsync(new EtcdCluster(context.Options.Directory)) : null;
        var load = new LoadMeasurement(context);
        foreach (var workload in workloads.Where(workload => context.IsWanted(workload.Name)))
        {
            await load.RunAsync(etcd is null ? [(workload, keva)] : [(workload, keva), (workload, etcd)]);
        }
    }
}
