using System.Net;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>The released requests that differ on spread keys, in a cluster that was not upgraded: see EARLIER-RELEASES.md.</summary>
public sealed class SpreadDifferenceTests(ITestOutputHelper output)
{
    // In all requests, @ stands for a prefix and # for a session. The keys under @a/ are one stem, and those under @b/ are another.
    private const string Key = "/v1/storage/key/@";
    private const string Keys = "/v1/storage/keys?prefix=@";
    private const string Watch = "/v1/storage/watch?prefix=@";
    private const string Txn = "POST /v1/storage/txn ";
    private const string Upgrade = "keva cluster upgrade";

    private static readonly string[] Unchanged =
    [
        $"PUT {Key}a/x 1",
        $"PUT {Key}b/x?ttl=1h 2",
        $"PATCH {Key}b/x?ttl=2h",
        $"PUT {Key}c 3",
        """POST / {"cmd":"set","key":"@d","val":"4"}""",
        $"GET {Key}a/x?consistency=stale",
        $"GET {Key}b/x?consistency=lease",
        $"GET {Keys}",
        $"GET {Watch}a/",
        $"GET {Watch}",
        """POST /v1/locks/@a/lock {"session":"#"}""",
        Txn + """{"then":[{"cmd":"get","key":"@a/x"},{"cmd":"get","key":"@b/x"},{"cmd":"get","key":"@c"}]}""",
        Txn + """{"if":[{"key":"@a/x","val":"1"}],"then":[{"cmd":"set","key":"@a/y","val":"1"}]}""",
        $"DELETE {Keys}a/y",
        $"DELETE {Key}d",
    ];

    /// <summary>Each request succeeds on keys that are not spread. On spread keys, the node refuses it, and names the way back.</summary>
    private static readonly string[] Refused =
    [
        Txn + """{"then":[{"cmd":"set","key":"@a/x","val":"5"},{"cmd":"set","key":"@b/x","val":"5"}]}""",
        Txn + """{"if":[{"key":"@c","val":"3"}],"then":[{"cmd":"delete","key":"@a/x"}]}""",
        $"PUT {Key}a/z?session=# 6",
        $"DELETE {Keys}",
    ];

    /// <summary>With one part, all stems are in one group. The node must refuse the same requests, because parts may be added.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Spread_keys_refuse_requests_that_span_stems_or_use_a_session_until_the_upgrade(int parts)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, [NotUpgraded.Setting, .. RequestTimeouts.Patient]);
        var node = cluster.Nodes[0];
        var plan = await node.DoAsync("spread", "spread/", "--together", "/", "--parts", $"{parts}", "--yes");
        Assert.Contains(Upgrade, plan, StringComparison.Ordinal);
        using var requests = await TextRequestClient.OpenAsync(node);

        foreach (var request in Unchanged)
        {
            var (plain, spread) = (await requests.SendAsync(request, "plain/"), await requests.SendAsync(request, "spread/"));
            Assert.True(plain.IsSuccess && spread.Status == plain.Status, $"{request}: {plain}, but {spread}");
        }

        foreach (var request in Refused)
        {
            var (plain, spread) = (await requests.SendAsync(request, "plain/"), await requests.SendAsync(request, "spread/"));
            Assert.True(plain.IsSuccess, $"{request}: {plain}");
            Assert.True(spread.Status == HttpStatusCode.BadRequest, $"{request}: {spread}");
            Assert.Contains("keva unspread", spread.Error, StringComparison.Ordinal);
            Assert.Contains(Upgrade, spread.Error, StringComparison.Ordinal);
        }

        // The refused requests have changed nothing, and a list has the keys of all parts in order.
        var listed = (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=spread/&values=true")).Json.GetProperty("keys");
        Assert.Equal(
            ["spread/a/x=1", "spread/b/x=2", "spread/c=3"],
            listed.EnumerateArray().Select(key => $"{key.GetProperty("key")}={key.GetProperty("val")}"));

        await node.DoAsync("cluster", "upgrade");
        foreach (var request in Refused)
        {
            Assert.Null((await requests.SendAsync(request, "spread/")).Error);
        }

        Assert.Empty(await node.DoAsync("export", "spread/"));
        Assert.DoesNotContain(Upgrade, await node.DoAsync("spread", "other/", "--dry-run"), StringComparison.Ordinal);
    }
}
