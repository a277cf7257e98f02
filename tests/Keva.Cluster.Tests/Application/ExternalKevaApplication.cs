using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Application;

/// <summary>
/// Several instances of <c>test-apps/Keva.Application</c> that form their own Akka.NET cluster and keep its leases in separate Keva nodes.
/// Partitions are simulated inside the processes. All peers must dial a member at the same address, so a proxy could not tell them apart.
/// </summary>
internal sealed class ExternalKevaApplication : IAsyncDisposable
{
    /// <summary>Generous, because several processes JIT-compile at the same time on two processors.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(90);

    private readonly ITestOutputHelper output;

    private ExternalKevaApplication(ITestOutputHelper output, int size, ClusterUnderTest keva)
    {
        this.output = output;
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KEVA_OUTSIDE"] = "1",
            ["KEVA_ADDRESS"] = string.Join(',', keva.Nodes.Select(node => node.Url)),
        };
        Nodes = [.. Enumerable.Range(1, size)
            .Select(number => new NodeUnderTest($"app{number}", configFile: null, directory: "none", settings: [])
            {
                Program = ApplicationCluster.ProgramPath,
                Environment = environment,
            })];
        foreach (var node in Nodes)
        {
            node.Seeds = [.. Nodes.Select(seed => seed.PeerAddress)];
        }
    }

    public NodeUnderTest[] Nodes { get; }

    /// <summary>Returns when all instances see each other as members.</summary>
    public static async Task<ExternalKevaApplication> StartAsync(ITestOutputHelper output, int size, ClusterUnderTest keva)
    {
        var application = new ExternalKevaApplication(output, size, keva);
        try
        {
            await application.StartMissingAsync();
            return application;
        }
        catch
        {
            await application.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the instances that are not running. Returns when all instances see each other as members.</summary>
    public async Task StartMissingAsync()
    {
        var missing = Nodes.Where(node => !node.IsRunning).ToArray();
        await SendCommandAsync("heal", Nodes.Except(missing), missing);
        foreach (var node in missing)
        {
            node.Start();
        }

        await WaitForMembersAsync(Nodes, StartLimit);
    }

    /// <summary>Drops all traffic between the two groups, in both directions.</summary>
    public Task SplitAsync(NodeUnderTest[] some, NodeUnderTest[] others) =>
        Task.WhenAll(SendCommandAsync("cut", some, others), SendCommandAsync("cut", others, some));

    /// <summary>Waits until each of these nodes sees only this group as members.</summary>
    public static Task WaitForMembersAsync(NodeUnderTest[] nodes, TimeSpan? deadline = null) =>
        Eventually.BecomesTrueAsync(
            () => nodes.All(node =>
                node.Process.Output.Split('\n').SkipLast(1).LastOrDefault(line => line.StartsWith("members ", StringComparison.Ordinal))
                    == $"members {nodes.Length}"),
            $"{string.Join(", ", nodes.Select(node => node.Name))} are a cluster",
            deadline);

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
            output.WriteLine($"--- {node.Name} at {node.PeerAddress}\n{string.Join('\n', node.Log.Split('\n').TakeLast(60))}");
        }
    }

    private static async Task SendCommandAsync(string what, IEnumerable<NodeUnderTest> nodes, NodeUnderTest[] about)
    {
        foreach (var node in nodes)
        {
            foreach (var other in about)
            {
                await node.Process.WriteLineAsync($"{what} {other.PeerAddress}");
            }
        }
    }
}
