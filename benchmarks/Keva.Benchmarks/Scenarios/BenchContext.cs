using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Generator;
using Keva.Benchmarks.Servers;

namespace Keva.Benchmarks.Scenarios;

/// <summary>The objects that a scenario works with.</summary>
internal sealed class BenchContext(BenchOptions options, GeneratorProcess generator, CancellationToken cancellation)
{
    public BenchOptions Options { get; } = options;

    public GeneratorProcess Generator { get; } = generator;

    public FigureSet Figures { get; init; } = new();

    /// <summary>Gets a description if a server ends by itself.</summary>
    public Action<string>? OnDeath { get; init; }

    public CancellationToken Cancellation { get; } = cancellation;

    public bool IsWanted(string workload) => Options.IsWanted(workload);

    /// <summary>Functions that start a new cluster of each compared store.</summary>
    public IReadOnlyList<Func<Task<ServerCluster>>> Stores => StoresFor(speaksEtcd: false);

    /// <summary>Starts a new cluster of today's build.</summary>
    public async Task<KevaCluster> StartCurrentAsync(int size = 3) =>
        (KevaCluster)await StartAsync(new KevaCluster(KevaBuild.Current, Options.Directory, size));

    /// <summary>Starts a new cluster of each compared store.</summary>
    /// <param name="suitsZooKeeper">Whether the scenario can drive ZooKeeper.</param>
    public async Task<ServerCluster[]> StartStoresAsync(bool speaksEtcd = false, bool suitsZooKeeper = false)
    {
        var stores = new List<ServerCluster>();
        try
        {
            foreach (var start in StoresFor(speaksEtcd))
            {
                stores.Add(await start());
            }

            if (suitsZooKeeper && Options.IsAgainstZooKeeper)
            {
                stores.Add(await StartAsync(new ZooKeeperCluster(Options.Directory)));
            }
        }
        catch
        {
            await StopAsync(stores);
            throw;
        }

        return [.. stores];
    }

    public Task<ServerCluster> StartBareAsync() => StartAsync(new BareKestrel(Options.Directory));

    public static async Task StopAsync(IEnumerable<ServerCluster> clusters)
    {
        foreach (var cluster in clusters)
        {
            await cluster.DisposeAsync();
        }
    }

    /// <summary>Runs an action for each system in every round. The order changes from round to round: A B, B A, A B, and so on.</summary>
    public async Task TakeTurnsAsync<T>(IReadOnlyCollection<T> systems, int rounds, Func<T, int, Task> turn)
    {
        for (var round = 0; round < rounds; round++)
        {
            foreach (var system in round % 2 == 0 ? systems : systems.Reverse())
            {
                Cancellation.ThrowIfCancellationRequested();
                await turn(system, round);
            }
        }
    }

    /// <summary>Writes the progress to the standard error, so that the standard output contains only the report.</summary>
    public static void Progress(FormattableString text) => Console.Error.WriteLine(FormattableString.Invariant(text));

    public async Task<ServerCluster> StartAsync(ServerCluster cluster)
    {
        try
        {
            await StartNodesAsync(cluster);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a cluster that the caller disposes, even if the start fails.</summary>
    public Task StartNodesAsync(ServerCluster cluster)
    {
        cluster.OnDeath = OnDeath;
        return cluster.StartAllAsync(Cancellation);
    }

    private Func<Task<ServerCluster>>[] StoresFor(bool speaksEtcd) =>
    [
        .. Options.Builds.Select<KevaBuild, Func<Task<ServerCluster>>>(build =>
            () => StartAsync(new KevaCluster(build, Options.Directory, speaksEtcd: speaksEtcd))),
        .. Options.IsAgainstEtcd ? [() => StartAsync(new EtcdCluster(Options.Directory))] : Array.Empty<Func<Task<ServerCluster>>>(),
    ];
}
