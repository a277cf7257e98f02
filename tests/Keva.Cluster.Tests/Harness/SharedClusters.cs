using System.Collections.Concurrent;

namespace Keva.Cluster.Tests.Harness;

/// <summary>
/// Healthy clusters with the default settings, for tests that harm no node. One test has a cluster at a time, and finds it without keys.
/// Revisions, metrics and logs continue from the test before.
/// </summary>
internal sealed class SharedClusters : IAsyncDisposable
{
    private static readonly ConcurrentDictionary<int, ConcurrentQueue<ClusterUnderTest>> IdleBySize = [];

    /// <summary>Disposing the cluster deletes its keys, and passes it on to the next test.</summary>
    public static async Task<ClusterUnderTest> BorrowAsync(ITestOutputHelper output, int size = 3)
    {
        var idle = IdleBySize.GetOrAdd(size, _ => []);
        var cluster = idle.TryDequeue(out var used) ? used : await StartAsync(output, size);
        int[] processes = [.. cluster.Nodes.Select(node => node.Process.Id)];
        cluster.Output = output;
        cluster.TryPassOn = async () =>
        {
            if (!cluster.Running.Select(node => node.Process.Id).SequenceEqual(processes) || !await TryEmptyAsync(cluster))
            {
                return false;
            }

            (cluster.Output, cluster.TryPassOn) = (null, null);
            idle.Enqueue(cluster);
            return true;
        };
        return cluster;
    }

    /// <summary>Stops all clusters. This class is a fixture of the assembly, so xunit disposes it after the last test.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var cluster in IdleBySize.Values.SelectMany(idle => idle))
        {
            await cluster.DisposeAsync();
        }
    }

    private static async Task<ClusterUnderTest> StartAsync(ITestOutputHelper output, int size)
    {
        var cluster = await ClusterUnderTest.StartAsync(output, size);

        // A test that expects a new cluster's revisions must fail always, and not only when it comes second.
        await cluster.Nodes[0].Client.SetAsync("used", "");
        await cluster.Nodes[0].Client.DeleteAsync("used");
        return cluster;
    }

    /// <summary>Returns false if the test has left a paused node, a token, a lock or a space.</summary>
    private static async Task<bool> TryEmptyAsync(ClusterUnderTest cluster)
    {
        var node = cluster.Nodes[0];
        return !cluster.Nodes.Any(one => UnixSignals.IsPaused(one.Process.Id) || one.Client.Token is not null)
            && (await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/keys?prefix=")).IsSuccess
            && (await node.Client.SendAsync(HttpMethod.Get, "/v1/locks")).Json.GetProperty("locks").GetArrayLength() == 0
            && (await node.SpacesAsync()).Length == 0;
    }
}
