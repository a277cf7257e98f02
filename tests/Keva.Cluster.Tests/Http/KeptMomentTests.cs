using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Http;

public sealed class KeptMomentTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Any_node_serves_the_later_pages_of_a_kept_moment()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 3);
        const string Path = "/v1/storage/keys?limit=1&values=true";
        var keep = ("Keva-Keep-Moment", "true");
        var client = cluster.Nodes[0].Client;
        await client.SetAsync("a", "old");
        await client.SetAsync("b", "old");

        var first = (await client.SendAsync(HttpMethod.Get, Path, header: keep)).Json;
        await client.SetAsync("b", "new");

        Assert.True(first.GetProperty("kept").GetBoolean());
        foreach (var node in cluster.Nodes)
        {
            var later = $"{Path}&after=a&revision={first.GetProperty("revision")}";
            var second = await node.Client.SendAsync(HttpMethod.Get, later, header: keep);
            Assert.Equal("old", second.Json.GetProperty("keys")[0].GetProperty("val").GetString());
        }

        var present = await client.SendAsync(HttpMethod.Get, $"{Path}&after=a");
        Assert.Equal("new", present.Json.GetProperty("keys")[0].GetProperty("val").GetString());
        Assert.False((await client.SendAsync(HttpMethod.Get, Path, header: ("Keva-Keep-Moment", "yes"))).IsSuccess);
    }
}
