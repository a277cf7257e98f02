using System.Runtime.Versioning;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>Nodes with default settings, each in a real cgroup of 512 MiB. <see cref="SmallHeapTests"/> is the small version.</summary>
[Collection(nameof(WholeMachine))]
[Trait(Tier.Name, Tier.Release)]
[SupportedOSPlatform("linux")]
public sealed class ContainerTests(ITestOutputHelper output) : IDisposable
{
    private const int ValueBytes = 4096;
    private const int Connections = 48;

    private readonly MemoryCgroup[] containers = [new(512 << 20), new(512 << 20), new(512 << 20)];

    [Theory]
    [InlineData(0)]
    [InlineData(24)]
    [InlineData(64)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Full_nodes_stay_within_the_memory_of_their_containers_with_any_number_of_groups(int parts)
    {
        await using var cluster = new ClusterUnderTest(output);
        foreach (var (node, container) in cluster.Nodes.Zip(containers))
        {
            node.Program = container.Program;
            node.Start();
        }

        await cluster.WaitUntilReadyAsync();
        var (asked, absent) = (cluster.Nodes[0], cluster.Nodes[2]);
        if (parts > 0)
        {
            await asked.SpreadAsync(parts);
            await asked.WaitForEndOfMoveAsync();
        }

        var keys = await FullStoreSteps.UntilRefusedAsync(cluster.Nodes, "bulk/", ValueBytes, Connections);
        Assert.InRange(keys, 36_000, 42_000);
        await absent.StopAsync();
        await OverwriteDuringBackupAsync(asked, keys);
        PrintPeaks(cluster);

        await Task.WhenAll(cluster.Running.Select(node => node.KillAsync()));
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await (parts > 0 ? asked.WaitForWholeSpacesAsync() : Task.CompletedTask);
        Assert.Equal("store_full", (await asked.Client.SetAsync("more", FullStoreSteps.ValueOf(1 << 20))).Code);

        await using var client = new KevaClient(new KevaClientOptions { Addresses = asked.Url, Timeout = Eventually.Deadline });
        var options = new ParallelOptions { MaxDegreeOfParallelism = Connections };
        await Parallel.ForAsync(0, keys / 8, options, async (number, token) => await client.DeleteAsync(BulkLoad.KeyOf(number), token));
        await asked.WaitUntilAcceptsAsync(1 << 20);
        PrintPeaks(cluster);
        Assert.Equal(3, cluster.Running.Count());
        Assert.DoesNotContain(containers, container => container.HasKilled);
    }

    public void Dispose() => Array.ForEach(containers, container => container.Dispose());

    private static async Task OverwriteDuringBackupAsync(NodeUnderTest node, int keys)
    {
        using var http = new HttpClient();
        await using var backup = await http.GetStreamAsync(new Uri($"{node.Url}/v1/backup"));
        var (next, value) = (0, FullStoreSteps.ValueOf(ValueBytes));
        await Task.WhenAll(Enumerable.Range(0, Connections).Select(async connection =>
        {
            using var writer = new RetryingWriter(node);
            var chunk = new byte[Connections * ValueBytes / 2];
            while (Interlocked.Increment(ref next) is var number && number <= keys)
            {
                await writer.TrySetAsync(BulkLoad.KeyOf(number), value);

                // At this pace, the backup outlasts the writes.
                await (connection == 0 ? backup.ReadExactlyAsync(chunk) : ValueTask.CompletedTask);
            }
        }));
        await backup.CopyToAsync(Stream.Null);
    }

    private void PrintPeaks(ClusterUnderTest cluster)
    {
        foreach (var node in cluster.Running)
        {
            var peak = File.ReadLines($"/proc/{node.Process.Id}/status").Single(line => line.StartsWith("VmHWM", StringComparison.Ordinal));
            output.WriteLine($"{node.Name}: {peak}");
        }
    }
}
