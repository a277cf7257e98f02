using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Http;

/// <summary>URL libraries send a space as <c>+</c>, and people type a <c>+</c> for a plus sign.</summary>
public sealed class PlusInQueryTests(ITestOutputHelper output)
{
    private const string Keys = "/v1/storage/keys";
    private const string Spaced = "c d/x";
    private const string WithPlus = "c+d/x";

    [Fact]
    public async Task A_read_takes_a_plus_for_a_space_and_a_write_needs_a_confirmation()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.DoAsync("kv", "versions", "keep", "c");
        await SetAsync(node, Spaced, WithPlus);
        await using var keva = new KevaClient(node.Url);
        await using var spacedLock = await keva.AcquireLockAsync(Spaced);
        await using var lockWithPlus = await keva.AcquireLockAsync(WithPlus);

        string[] reads =
        [
            $"{Keys}?prefix=c+d/", $"{Keys}?prefix=c+d/&plus=space", "/v1/dashboard/keys?prefix=c+d/", "/v1/storage/history?key=c+d/x",
            "/v1/storage/history?prefix=c+d/", "/v1/locks?prefix=c+d/",
        ];
        foreach (var read in reads)
        {
            var answer = await node.Client.SendAsync(HttpMethod.Get, read);

            Assert.True(answer.Text.Contains(Spaced, StringComparison.Ordinal), $"{read}: {answer}");
        }

        string[] writes =
        [
            $"DELETE {Keys}?prefix=c+d/", $"DELETE {Keys}?prefix=no+match/", "POST /v1/storage/revert?key=c+d/x",
            "DELETE /v1/versions?prefix=c+d/", "DELETE /v1/spread?prefix=c+d/", "PUT /v1/storage/key/a?ttl=1+h",
        ];
        foreach (var write in writes.Select(request => request.Split(' ')))
        {
            var answer = await node.Client.SendAsync(new HttpMethod(write[0]), write[1]);

            Assert.True(answer.Status == HttpStatusCode.BadRequest, $"{write[1]}: {answer}");
            Assert.All(["%20", "%2B", "plus=space"], word => Assert.Contains(word, answer.Text, StringComparison.Ordinal));
        }

        Assert.Equal([Spaced, WithPlus], await ListAsync(node, "prefix=c"));
        Assert.Equal([WithPlus], await ListAsync(node, "after=c+d/x"));
        Assert.Equal([WithPlus], await ListAsync(node, "prefix=c%2Bd/"));
        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, $"{Keys}?prefix=c+d/&plus=space")).IsSuccess);
        Assert.Equal([WithPlus], await ListAsync(node, "prefix=c"));
        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, "/v1/storage/key/c+d/x")).IsSuccess);
        Assert.Empty(await ListAsync(node, "prefix=c"));
    }

    [Fact]
    public async Task A_watch_with_a_plus_sees_the_first_key_with_a_space()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        using var http = new HttpClient();
        using var watch = new StreamReader(await http.GetStreamAsync($"{node.Url}/v1/storage/watch?prefix=c+d/", deadline.Token));

        await SetAsync(node, WithPlus, Spaced);

        string line;
        do
        {
            line = await watch.ReadLineAsync(deadline.Token) ?? throw new EndOfStreamException();
        }
        while (!line.Contains("d/x", StringComparison.Ordinal));
        Assert.Contains(Spaced, line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_and_the_command_line_send_no_bare_plus()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.DoAsync("kv", "versions", "keep", "c+d/");
        await SetAsync(node, Spaced, WithPlus);
        await using var keva = new KevaClient(node.Url);

        Assert.Equal(WithPlus, Assert.Single(await keva.ListAsync("c+d/").ToListAsync()).Key);
        Assert.Single(await keva.GetHistoryAsync(WithPlus).ToListAsync());
        Assert.Single(await keva.GetPrefixHistoryAsync("c+d/").ToListAsync());
        Assert.Equal(WithPlus, (await keva.WatchAsync("c+d/", since: 0).FirstAsync()).Key);
        Assert.Equal(WithPlus, (await node.DoAsync("kv", "list", "c+d/")).Trim());
        Assert.Equal(1, await keva.DeletePrefixAsync("c+d/"));
        await node.DoAsync("kv", "versions", "drop", "c+d/");
        await node.DoAsync("kv", "delete", "--prefix", "c+d/");
        Assert.Equal([Spaced], await ListAsync(node, "prefix=c"));
    }

    private static async Task SetAsync(NodeUnderTest node, params string[] keys)
    {
        foreach (var key in keys)
        {
            Assert.True((await node.Client.SetAsync(key, "x")).IsSuccess);
        }
    }

    private static async Task<string[]> ListAsync(NodeUnderTest node, string query)
    {
        var answer = await node.Client.SendAsync(HttpMethod.Get, $"{Keys}?{query}");
        Assert.True(answer.IsSuccess, answer.Text);
        return [.. answer.Json.GetProperty("keys").EnumerateArray().Select(key => key.GetProperty("key").GetString()!)];
    }
}
