using System.Text;
using System.Text.Json;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Http;

/// <summary>Counts, lists at one revision, comparisons and previous values over HTTP.</summary>
public sealed class RevisionAndCountTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Historical_reads_and_counts_work_in_the_main_group_and_through_a_node_without_a_replica()
    {
        await using var cluster =
            await ClusterUnderTest.StartAsync(output, size: 4, ["store.previous-values=on"]);
        await cluster.CreateSpacesAsync("s/");
        var node = cluster.AllBut(await cluster.ReplicasOfAsync("s/"))[0];
        await Eventually.BecomesTrueAsync(
            async () => (await node.Client.SendAsync(HttpMethod.Post, "/v1/cluster/upgrade")).IsSuccess
                && (await node.Client.GetAsync("s/a")).IsSuccess,
            "the node reaches all members and the space");

        foreach (var prefix in (string[])["p/", "s/"])
        {
            await node.Client.SetAsync(prefix + "a", "1");
            var before = (await node.Client.SetAsync(prefix + "b", "old")).Revision;
            var change = $$"""
                {"if":[{"key":"{{prefix}}b","op":"<","version":2},{"key":"{{prefix}}b","op":">","val":"a"},
                       {"key":"{{prefix}}c","created":0}],
                 "then":[{"cmd":"set","key":"{{prefix}}b","val":"new"},{"cmd":"set","key":"{{prefix}}c","val":"3"}]}
                """;
            Assert.True(await SucceedsAsync(node, change));
            Assert.False(await SucceedsAsync(node, change));

            var page = (await ListAsync(node, $"prefix={prefix}&after={prefix}a&values=true&count=true&revision={before}")).Json;
            Assert.Equal((before, 2), (page.GetProperty("revision").GetInt64(), page.GetProperty("count").GetInt32()));
            Assert.Equal("old", Assert.Single(page.GetProperty("keys").EnumerateArray()).GetProperty("val").GetString());
            var asked = await FirstEventAsync(node, $"prefix={prefix}&since={before}&previous=true");
            Assert.Equal($$"""{"revision":{{before}},"val":"old"}""", asked.GetProperty("previous").GetRawText());
            Assert.False((await FirstEventAsync(node, $"prefix={prefix}&since={before}")).TryGetProperty("previous", out _));
        }

        Assert.Equal(6, (await ListAsync(node, $"count=true&limit=1")).Json.GetProperty("count").GetInt32());
        var first = (await ListAsync(node, $"prefix=s/")).Json.GetProperty("keys")[0].GetProperty("revision").GetInt64();
        Assert.Equal(4, (await ListAsync(node, $"count=true&revision={first}")).Json.GetProperty("count").GetInt32());
    }

    [Fact]
    public async Task Without_previous_values_a_historical_read_of_an_overwritten_key_fails_as_compacted()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.Client.SetAsync("a", "1");
        await node.Client.SetAsync("b", "1");
        Assert.Equal(1, (await ListAsync(node, $"revision=1")).Json.GetProperty("keys").GetArrayLength());

        await node.Client.SetAsync("a", "2");

        Assert.Equal("compacted", (await ListAsync(node, $"revision=1")).Code);
        Assert.Equal("compacted", (await ListAsync(node, $"revision=99")).Code);
        Assert.Equal("bad_request", (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/watch?previous=true")).Code);
    }

    private static async Task<bool> SucceedsAsync(NodeUnderTest node, string transaction) =>
        (await node.Client.SendAsync(HttpMethod.Post, "/v1/storage/txn", Encoding.UTF8.GetBytes(transaction), "application/json"))
            .Json.GetProperty("succeeded").GetBoolean();

    private static Task<Answer> ListAsync(NodeUnderTest node, FormattableString query) =>
        node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?" + FormattableString.Invariant(query));

    private static async Task<JsonElement> FirstEventAsync(NodeUnderTest node, FormattableString query)
    {
        using var http = new HttpClient();
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        await using var stream =
            await http.GetStreamAsync($"{node.Url}/v1/storage/watch?{FormattableString.Invariant(query)}", deadline.Token);
        var events = System.Net.ServerSentEvents.SseParser.Create(stream).EnumerateAsync(deadline.Token);
        return JsonElement.Parse((await events.FirstAsync(deadline.Token)).Data);
    }
}
