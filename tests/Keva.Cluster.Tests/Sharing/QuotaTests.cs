using Grpc.Core;
using Keva.Client;
using Keva.Cluster.Tests.Etcd;
using static Keva.Cluster.Tests.Etcd.EtcdConnection;

namespace Keva.Cluster.Tests.Sharing;

public sealed class QuotaTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_full_prefix_refuses_only_its_own_new_data_through_each_front()
    {
        await using var cluster = await StartClusterAsync(output, size: 1, ["store.quotas=full/=1KiB"]);
        await using var keva = new KevaClient(cluster.Nodes[0].Url);
        using var etcd = new EtcdConnection(cluster.Nodes[0].EtcdAddress);
        await keva.SetAsync("full/1", new byte[940]);

        // So many calls at once share requests.
        var others = Enumerable.Range(0, 50)
            .Select(number => keva.SetAsync(FormattableString.Invariant($"other/full/{number}"), "1")).ToArray();
        Task[] refused = [keva.SetAsync("full/2", "1"), keva.IncrementAsync("full/3"), keva.SetAsync("full/1", new byte[1000])];

        await Task.WhenAll(others);
        foreach (var call in refused)
        {
            var refusal = await Assert.ThrowsAsync<KevaException>(() => call);
            Assert.Equal("store_full", refusal.Code);
            Assert.Contains("quota of 'full/'", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(StatusCode.ResourceExhausted, (await RefusalOfAsync(etcd.PutAsync("full/4"))).StatusCode);
        await using var held = await keva.AcquireLockAsync("full/lock");
        await keva.SetAsync("full/1", "shorter");
        await etcd.PutAsync("full/4");
    }
}
