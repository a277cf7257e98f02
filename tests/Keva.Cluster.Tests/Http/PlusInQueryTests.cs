using System.Net;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Http;

/// <summary>URL libraries send a space as <c>+</c>, and released programs send a <c>+</c> for a plus sign.</summary>
public sealed class PlusInQueryTests(ITestOutputHelper output)
{
    private const string Keys = "/v1/storage/keys";
    private const string Spaced = "docs/report 1";
    private const string WithPlus = "docs/report+notes";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_an_ambiguous_plus_is_refused_and_a_client_can_ask_for_spaces(bool isSpread)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, isSpread ? [] : [NotUpgraded.Setting]);
        var node = cluster.Nodes[0];
        if (isSpread)
        {
            await node.SpreadAsync(parts: 3);
            await node.WaitForEndOfMoveAsync();
        }

        await SetAsync(node, Spaced, WithPlus, "docs/my folder/a", "c++/a", "c++/b");

        await AssertAmbiguousAsync(
            node,
            $"GET {Keys}?prefix=docs/report+",
            $"GET {Keys}?prefix=docs/report+&count=true&limit=1",
            $"GET {Keys}?after=docs/report+1",
            $"GET {Keys}?prefix=docs/&delimiter=/&after=docs/my+folder/",
            $"DELETE {Keys}?prefix=docs/report+",
            "GET /v1/storage/watch?prefix=docs/report+",
            "GET /v1/storage/folders?prefix=docs/my+folder/",
            "GET /v1/dashboard/keys?prefix=docs/report+",
            "GET /v1/dashboard/keys?after=docs/report+1",
            "DELETE /v1/spread?prefix=docs/my+folder/&dry-run=true");
        Assert.Equal([Spaced], await ListAsync(node, "prefix=docs/report+&plus=space"));
        Assert.Equal([Spaced], await ListAsync(node, "prefix=docs/report%20"));
        Assert.Equal([WithPlus], await ListAsync(node, "prefix=docs/report%2B&plus=space"));
        Assert.Equal([WithPlus], await ListAsync(node, "prefix=docs/&after=docs/report+1&plus=space"));
        Assert.Equal([WithPlus], await ListAsync(node, "prefix=docs/&after=docs/report+"));
        Assert.Equal(["c++/b"], await ListAsync(node, "prefix=c++/&after=c++/a"));

        Assert.Equal(2, await DeleteAsync(node, "prefix=c++/"));
        Assert.Equal(1, await DeleteAsync(node, "prefix=docs/report+&plus=space"));
        Assert.Equal([WithPlus], await ListAsync(node, "prefix=docs/report+"));
    }

    [Fact]
    public async Task Versions_rules_locks_and_earlier_revisions_make_a_plus_ambiguous_without_a_present_key()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["store.previous-values=on"]);
        var node = cluster.Nodes[0];
        foreach (var prefix in new[] { "docs/", "a b/", "a+b/" })
        {
            await node.DoAsync("kv", "versions", "keep", prefix);
        }

        await SetAsync(node, "docs/report+1", WithPlus);
        var revision = (await node.Client.SetAsync(Spaced, "x")).Revision;
        await node.Client.DeleteAsync(Spaced);
        await using var keva = new KevaClient(node.Url);
        await using var held = await keva.AcquireLockAsync("nightly job");

        await AssertAmbiguousAsync(
            node,
            "GET /v1/storage/history?key=docs/report+1",
            "GET /v1/storage/history?prefix=docs/report+",
            "POST /v1/storage/revert?key=docs/report+1",
            "DELETE /v1/versions?prefix=a+b/",
            "GET /v1/locks?prefix=nightly+",
            "GET /v1/locks?after=nightly+job",
            FormattableString.Invariant($"GET {Keys}?prefix=docs/&after=docs/report+1&revision={revision}"));
        await AssertServedAsync(
            node,
            "GET /v1/storage/history?key=docs/report+notes",
            "GET /v1/locks?prefix=c++/&after=c++/a",
            "POST /v1/storage/revert?key=docs/report+1&plus=space",
            "DELETE /v1/versions?prefix=a+b/&plus=space",
            "DELETE /v1/versions?prefix=a+b/");
        Assert.Equal("x", (await node.Client.GetAsync(Spaced)).Text);
    }

    [Fact]
    public async Task A_refusal_reveals_no_key_that_the_token_may_not_read()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.DoAsync("kv", "versions", "keep", "docs/");
        await SetAsync(node, Spaced, WithPlus);
        var secret = await node.DoAsync(
            "token", "create", "admin", "--allow", "admin", "--bootstrap", "--working-directory", node.DataDirectory);
        await using var admin = new KevaClient(new KevaClientOptions { Addresses = node.Url, Token = secret.Trim() });
        await using var held = await admin.AcquireLockAsync(Spaced);
        string[] requests =
        [
            $"GET {Keys}?prefix=docs/report+",
            $"GET {Keys}?prefix=docs/report%2B&after=docs/report+1",
            "GET /v1/storage/history?key=docs/report+1",
            "GET /v1/storage/history?prefix=docs/report+",
            "GET /v1/storage/folders?prefix=docs/report+",
            "GET /v1/locks?prefix=docs/report+",
            "GET /v1/locks?after=docs/report+1",
            $"DELETE {Keys}?prefix=docs/report+",
        ];

        node.Client.Token = await admin.Operations.CreateTokenAsync("one-key", ["write:docs/report+*", $"read:{Spaced}"]);
        await AssertAmbiguousAsync(node, requests);
        node.Client.Token = await admin.Operations.CreateTokenAsync("narrower", ["write:docs/report+*", $"read:{Spaced}*"]);
        await AssertAmbiguousAsync(node, requests);
        node.Client.Token = await admin.Operations.CreateTokenAsync("other-keys", ["write:docs/report+*", "read:docs/report 2*"]);
        await AssertServedAsync(node, requests);
    }

    [Fact]
    public async Task The_client_and_the_command_line_send_no_bare_plus()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        await node.DoAsync("kv", "versions", "keep", "docs/");
        await SetAsync(node, Spaced, "docs/report+1");
        await using var keva = new KevaClient(node.Url);

        Assert.Equal("docs/report+1", Assert.Single(await keva.ListAsync("docs/report+").ToListAsync()).Key);
        Assert.Single(await keva.GetHistoryAsync("docs/report+1").ToListAsync());
        Assert.Single(await keva.GetPrefixHistoryAsync("docs/report+").ToListAsync());
        Assert.NotEmpty(await keva.GetCursorAsync("docs/report+"));
        Assert.DoesNotContain(Spaced, await node.DoAsync("kv", "list", "docs/report+"), StringComparison.Ordinal);
        Assert.Equal(1, await keva.DeletePrefixAsync("docs/report+"));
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

    private static async Task<int> DeleteAsync(NodeUnderTest node, string query) =>
        (await node.Client.SendAsync(HttpMethod.Delete, $"{Keys}?{query}")).Json.GetProperty("deleted").GetInt32();

    private static async Task AssertAmbiguousAsync(NodeUnderTest node, params string[] requests)
    {
        foreach (var request in requests)
        {
            var answer = await SendAsync(node, request);

            Assert.True(answer.Status == HttpStatusCode.BadRequest, $"{request}: {answer.Text}");
            Assert.All(["%20", "%2B", "plus=space"], word => Assert.Contains(word, answer.Text, StringComparison.Ordinal));
        }
    }

    private static async Task AssertServedAsync(NodeUnderTest node, params string[] requests)
    {
        foreach (var request in requests)
        {
            var answer = await SendAsync(node, request);

            Assert.True(answer.IsSuccess, $"{request}: {answer.Text}");
        }
    }

    /// <summary>A watch that is not refused never ends, so each request has a deadline.</summary>
    private static async Task<Answer> SendAsync(NodeUnderTest node, string request)
    {
        using var deadline = new CancellationTokenSource(Eventually.Deadline);
        var words = request.Split(' ');
        return await node.Client.SendAsync(new HttpMethod(words[0]), words[1], cancellation: deadline.Token);
    }
}
