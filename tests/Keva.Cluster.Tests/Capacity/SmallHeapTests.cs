using System.Net;
using System.Net.Sockets;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Capacity;

/// <summary>Nodes with the heap that .NET chooses in a container of 512 MiB, and loads that would need far more.</summary>
[Collection(nameof(WholeMachine))]
public sealed class SmallHeapTests(ITestOutputHelper output)
{
    private const long HeapBytes = 384 << 20;
    private static readonly Dictionary<string, string> SmallHeap = new(StringComparer.Ordinal) { ["DOTNET_GCHeapHardLimit"] = "18000000" };

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public Task Full_nodes_stay_within_their_heap_through_crashes_and_mass_deletion() => FillAndEmptyAsync(valueBytes: 4096);

    [Fact]
    [Trait(Tier.Name, Tier.Search)]
    public Task Nodes_full_of_1_MiB_values_survive_crashes_and_mass_deletion() =>
        FillAndEmptyAsync(valueBytes: 1 << 20);

    private async Task FillAndEmptyAsync(int valueBytes)
    {
        await using var cluster = await StartAsync(size: 3, "raft.retained-log-entries=10");
        var keys = await FullStoreSteps.UntilRefusedAsync(cluster.Nodes, "bulk/", valueBytes, connections: 48);
        output.WriteLine($"The values take {(double)keys * valueBytes / HeapBytes:p1} of the heap.");
        Assert.InRange((double)keys * valueBytes / HeapBytes, 0.35, 0.5);

        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        Assert.Equal("store_full", (await cluster.Nodes[0].Client.SetAsync("more", FullStoreSteps.ValueOf(1 << 20))).Code);

        var leader = await cluster.LeaderAsync();
        var away = cluster.AllBut(leader)[0];
        await away.StopAsync();
        await WriteAsync(leader, keys, valueBytes, connections: 48);
        away.Start();
        await away.WaitForLogAsync("Installed the snapshot of entry");
        await cluster.WaitForEqualStatesAsync();

        Assert.True((await away.DeletePrefixAsync("bulk/")).IsSuccess);
        await away.WaitUntilAcceptsAsync(valueBytes);
        await cluster.WaitForEqualStatesAsync();
        Assert.Equal(3, cluster.Running.Count());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_node_that_is_full_of_small_keys_deletes_them_all_at_once_and_starts_again(bool isSpread)
    {
        await using var cluster = await StartAsync(size: 1, "http.request-timeout=20s", "http.leader-wait=15s");
        var node = cluster.Nodes[0];
        if (isSpread)
        {
            await node.DoAsync("spread", "bulk/", "--parts", "3", "--yes");
        }

        var keys = await FullStoreSteps.UntilRefusedAsync([node], "bulk/", valueBytes: 100, connections: 128);
        Assert.InRange(keys, 800_000, 1_000_000);
        using var watcher = await WatchAsync(node, "other/");

        var deleted = await node.DeletePrefixAsync("bulk/");

        Assert.True(deleted.IsSuccess, deleted.ToString());
        Assert.Equal(keys, deleted.Json.GetProperty("deleted").GetInt32());
        if (isSpread)
        {
            // The parts free their memory after the answer. A list waits for them.
            var listed = await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=bulk/");
            Assert.Empty(listed.Json.GetProperty("keys").EnumerateArray());
        }

        Assert.True((await node.Client.SetAsync("other/1", "seen")).IsSuccess);
        await watcher.ReadUntilAsync("other/1");
        await node.KillAsync();
        node.Start();
        await node.WaitUntilReadyAsync();
        Assert.Equal(HttpStatusCode.NoContent, (await node.Client.GetAsync("bulk/00000001")).Status);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task A_small_node_with_5000_watchers_drops_the_500_stalled_watchers_and_keeps_serving()
    {
        await using var cluster = await StartAsync(size: 1);
        var node = cluster.Nodes[0];
        var watchers = new List<RawWatcher>();
        try
        {
            for (var number = 0; number < 5000; number++)
            {
                watchers.Add(await WatchAsync(node, number % 10 == 0 ? "" : "seen/"));
            }

            var reading = Task.WhenAll(watchers.Where((_, number) => number % 10 != 0).Select(one => one.ReadUntilAsync("\"}")));
            using var writer = new RetryingWriter(node);
            Assert.True(await writer.TrySetAsync("seen/large", FullStoreSteps.ValueOf(1 << 20)));
            await reading;
            await WriteAsync(node, keys: 1, valueBytes: 1 << 20, connections: 1, times: 1100);

            Assert.Equal(500, await node.MetricAsync("keva_store_slow_watchers_total"));
            Assert.True((await node.Client.SetAsync("seen/again", "x")).IsSuccess);
            await watchers[1].ReadUntilAsync("seen/again");
        }
        finally
        {
            watchers.ForEach(watcher => watcher.Dispose());
        }
    }

    private static async Task WriteAsync(NodeUnderTest node, int keys, int valueBytes, int connections, int times = 1)
    {
        var (value, next) = (FullStoreSteps.ValueOf(valueBytes), 0);
        await Task.WhenAll(Enumerable.Range(0, connections).Select(_ => Task.Run(async () =>
        {
            using var writer = new RetryingWriter(node);
            while (Interlocked.Increment(ref next) is var number && number <= keys * times)
            {
                // A full store may have refused this key before, and then refuses it again.
                await writer.TrySetAsync(BulkLoad.KeyOf(1 + (number % keys)), value);
            }
        })));
    }

    private static async Task<RawWatcher> WatchAsync(NodeUnderTest node, string prefix)
    {
        var watcher = new RawWatcher();
        await watcher.OpenAsync(node.UserPort, prefix);
        return watcher;
    }

    private async Task<ClusterUnderTest> StartAsync(int size, params string[] settings)
    {
        var cluster = new ClusterUnderTest(output, size, settings);
        try
        {
            Array.ForEach(cluster.Nodes, node => node.Environment = SmallHeap);
            cluster.StartAll();
            await cluster.WaitUntilReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A watch on a socket, which reads only when the test says so, and keeps nothing.</summary>
    private sealed class RawWatcher : IDisposable
    {
        private readonly TcpClient client = new() { ReceiveBufferSize = 64 * 1024 };

        public async Task OpenAsync(int port, string prefix)
        {
            await client.ConnectAsync(IPAddress.Loopback, port);
            var request = $"GET /v1/storage/watch?prefix={prefix} HTTP/1.1\r\nHost: localhost\r\n\r\n";
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
            await ReadUntilAsync("200 OK");
        }

        public async Task ReadUntilAsync(string text)
        {
            using var deadline = new CancellationTokenSource(5 * Eventually.Deadline);
            var (wanted, buffer, length) = (Encoding.ASCII.GetBytes(text), new byte[32 * 1024], 0);
            while (buffer.AsSpan(0, length).IndexOf(wanted) < 0)
            {
                var kept = Math.Min(length, wanted.Length);
                buffer.AsSpan(length - kept, kept).CopyTo(buffer);
                length = kept + await client.GetStream().ReadAtLeastAsync(buffer.AsMemory(kept), 1, cancellationToken: deadline.Token);
            }
        }

        public void Dispose() => client.Dispose();
    }
}
