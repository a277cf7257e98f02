using System.Globalization;
using System.Net;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Order;

/// <summary>A watch begins at the revision of a list, however long the listed keys have been quiet.</summary>
public sealed class ListThenWatchTests(ITestOutputHelper output)
{
    private static readonly string[] Prefixes = ["s/", "s/a", "s/a/", "s/inner/", ""];

    [Fact]
    public async Task A_watch_can_start_from_a_listed_revision_after_the_main_group_trims_its_history()
    {
        await using var cluster = await StartAsync();
        var node = cluster.Nodes[0];

        // The history remembers only the first 128 bytes of a forgotten key. So these writes seem to concern the spread keys, too.
        var common = new string('k', 128);
        await node.DoAsync("spread", $"{common}/s/", "--parts", "4", "--yes");
        for (var i = 0; i < 40; i++)
        {
            Assert.True((await node.Client.SetAsync($"{common}/busy", new byte[900_000])).IsSuccess);
        }

        await AssertWatchesBeginAsync(node, $"{common}/s/");
    }

    [Fact]
    public async Task A_watch_can_start_from_a_listed_revision_after_parts_or_spaces_are_deleted()
    {
        await using var cluster = await StartAsync();
        var node = cluster.Nodes[0];
        await node.DoAsync("spread", "s/", "--together", "/", "--parts", "4", "--yes");
        await node.DoAsync("spread", "s/", "--parts", "2", "--yes");
        await Eventually.BecomesTrueAsync(async () => (await node.SpacesAsync()).Length == 2, "two parts end");
        await AssertWatchesBeginAsync(node, Prefixes);

        await node.DoAsync("space", "create", "s/inner/");
        await AssertWatchesBeginAsync(node, Prefixes);
        await node.DoAsync("space", "delete", "s/inner/", "--yes");
        await AssertWatchesBeginAsync(node, Prefixes);
    }

    [Fact]
    public async Task A_stale_list_gives_a_usable_revision_after_a_watch_was_refused()
    {
        await using var cluster = await StartAsync();
        var node = cluster.Nodes[0];
        await node.DoAsync("spread", "s/", "--parts", "2", "--yes");
        await node.DoAsync("space", "create", "s/inner/");
        await node.DoAsync("space", "delete", "s/inner/", "--yes");
        var ended = (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=main/")).Revision;

        Assert.Equal(HttpStatusCode.Gone, await WatchAsync(node, "s/", await ListAsync()));
        await Eventually.BecomesTrueAsync(async () => await ListAsync() >= ended, "the quiet parts advance");

        Assert.Equal(HttpStatusCode.OK, await WatchAsync(node, "s/", await ListAsync()));

        async Task<long> ListAsync() =>
            (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=s/&consistency=stale")).Revision;
    }

    private static async Task AssertWatchesBeginAsync(NodeUnderTest node, params string[] prefixes)
    {
        foreach (var prefix in prefixes)
        {
            var list = await node.Client.SendAsync(HttpMethod.Get, $"/v1/storage/keys?prefix={prefix}");
            Assert.Equal((prefix, HttpStatusCode.OK), (prefix, await WatchAsync(node, prefix, list.Revision)));
        }
    }

    private static async Task<HttpStatusCode> WatchAsync(NodeUnderTest node, string prefix, long since)
    {
        using var http = new HttpClient();
        var url = new Uri(string.Create(CultureInfo.InvariantCulture, $"{node.Url}/v1/storage/watch?prefix={prefix}&since={since}"));
        using var answer = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead);
        return answer.StatusCode;
    }

    private Task<ClusterUnderTest> StartAsync() =>
        ClusterUnderTest.StartAsync(output, size: 1, settings: ["store.empty-group-lifetime=0s"]);
}
