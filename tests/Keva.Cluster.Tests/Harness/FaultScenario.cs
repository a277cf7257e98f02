using System.Diagnostics;
using Keva.Cluster.Tests.Harness.History;

namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// A cluster for fault injection, with clients that record their history. After the test has healed its faults, the cluster must serve as
/// before. A single copy of the data must be able to explain the history.
/// </summary>
internal sealed class FaultScenario : IAsyncDisposable
{
    private const int WritesBefore = 75;
    private const int WritesAfter = 150;

    private readonly ITestOutputHelper output;
    private readonly long started = Stopwatch.GetTimestamp();

    private FaultScenario(ITestOutputHelper output, ClusterUnderTest cluster)
    {
        this.output = output;
        Cluster = cluster;
        Clients = new RecordedClients(cluster.Nodes);
    }

    public ClusterUnderTest Cluster { get; }

    public RecordedClients Clients { get; }

    /// <summary>Starts the cluster and its clients.</summary>
    public static async Task<FaultScenario> StartAsync(
        ITestOutputHelper output,
        int size = 3,
        bool canBeCut = false,
        string[]? settings = null,
        Func<string, string?>? directoryOf = null,
        string? program = null)
    {
        var scenario = new FaultScenario(output, await ClusterUnderTest.StartAsync(output, size, settings, directoryOf, canBeCut, program));
        try
        {
            await scenario.Clients.WaitForMoreAsync(WritesBefore);
            return scenario;
        }
        catch
        {
            await scenario.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits until the witnesses report a leader other than the old one.</summary>
    public Task WaitForOtherLeaderAsync(NodeUnderTest old, params NodeUnderTest[] witnesses) =>
        Eventually.BecomesTrueAsync(
            async () =>
            {
                var views = await Task.WhenAll(witnesses.Select(witness => witness.Client.ClusterAsync()));
                return views.All(view => view.Leader is { } leader && leader != old.Name);
            },
            $"another node than {old.Name} leads");

    /// <summary>Call this after all faults are healed.</summary>
    public async Task AssertConsistentAsync()
    {
        await Cluster.WaitUntilReadyAsync();
        await Clients.WaitForMoreAsync(WritesAfter);
        await Clients.StopAsync();
        Clients.History.AssertStrictlySerializable();
        await Clients.WaitForConvergenceAsync();
        Assert.Equal(Cluster.Nodes.Length, Cluster.Running.Count());
        Clients.History.AssertStrictlySerializable();
        output.WriteLine($"{Clients.History}; {Stopwatch.GetElapsedTime(started).TotalSeconds:f1} s");
    }

    public async ValueTask DisposeAsync()
    {
        await Clients.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}
