using System.Globalization;
using System.Net;
using Keva.Cluster.Tests.Growing;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released;

/// <summary>
/// The released requests that work differently if their keys are in spaces, in a cluster that was not upgraded.
/// <see cref="SpaceAnswerTests"/> compares whole answers inside one space, and checks which leader they name.
/// </summary>
public sealed class SpaceDifferenceTests(ITestOutputHelper output)
{
    // In all requests, @ stands for a prefix and # for a session. The keys under @a/ and @b/ are in two spaces, and other keys in none.
    private const string Key = "/v1/storage/key/@";
    private const string Keys = "/v1/storage/keys?prefix=@";
    private const string Watch = "/v1/storage/watch?prefix=@";
    private const string Txn = "POST /v1/storage/txn ";

    private static readonly string[] Unchanged =
    [
        $"PUT {Key}a/x 1",
        $"PUT {Key}b/x 2",
        $"PUT {Key}c 3",
        $"PUT {Key}d?session=# 4",
        $"GET {Key}a/x?consistency=stale",
        $"GET {Keys}",
        $"GET {Watch}a/",
        $"GET {Watch}c",
        """POST /v1/locks/@a/lock {"session":"#"}""",
        Txn + """{"then":[{"cmd":"get","key":"@a/x"},{"cmd":"get","key":"@b/x"},{"cmd":"get","key":"@c"}]}""",
        Txn + """{"if":[{"key":"@a/x","val":"1"}],"then":[{"cmd":"set","key":"@a/y","val":"1"}]}""",
        $"DELETE {Keys}a/y",
    ];

    /// <summary>Each request succeeds without spaces. With spaces, the node refuses it, and its message contains the text.</summary>
    private static readonly (string Request, string Reason)[] Refused =
    [
        (Txn + """{"then":[{"cmd":"set","key":"@a/x","val":"5"},{"cmd":"set","key":"@b/x","val":"5"}]}""", "'@a/x' and '@b/x'"),
        (Txn + """{"if":[{"key":"@c","val":"3"}],"then":[{"cmd":"delete","key":"@a/x"}]}""", "'@c' and '@a/x'"),
        ($"GET {Watch}", "one by one: '@a/', '@b/'"),
        ($"PUT {Key}a/z?session=# 6", "no key can end with a session"),
        ($"DELETE {Keys}", "delete them space by space"),
    ];

    [Fact]
    public async Task Spaces_have_separate_revisions_and_refuse_sessions_and_writes_across_groups_until_the_upgrade()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, [NotUpgraded.Setting, .. RequestTimeouts.Patient]);
        await cluster.CreateSpacesAsync("spaces/a/", "spaces/b/");
        var node = cluster.Nodes[0];
        using var requests = await TextRequestClient.OpenAsync(node);

        foreach (var request in Unchanged)
        {
            var (plain, inSpaces) = (await requests.SendAsync(request, "plain/"), await requests.SendAsync(request, "spaces/"));
            Assert.True(plain.IsSuccess && inSpaces.Status == plain.Status, $"{request}: {plain}, but {inSpaces}");
        }

        foreach (var (request, reason) in Refused)
        {
            var (plain, inSpaces) = (await requests.SendAsync(request, "plain/"), await requests.SendAsync(request, "spaces/"));
            Assert.True(plain.IsSuccess, $"{request}: {plain}");
            Assert.True(inSpaces.Status == HttpStatusCode.BadRequest, $"{request}: {inSpaces}");
            Assert.Contains("bad_request", inSpaces.Error, StringComparison.Ordinal);
            Assert.Contains(reason.Replace("@", "spaces/", StringComparison.Ordinal), inSpaces.Error, StringComparison.Ordinal);
        }

        // The refused requests have changed nothing, and a list has the keys of all groups in order.
        var listed = (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/keys?prefix=spaces/&values=true")).Json.GetProperty("keys");
        Assert.Equal(
            ["spaces/a/x=1", "spaces/b/x=2", "spaces/c=3", "spaces/d=4"],
            listed.EnumerateArray().Select(key => $"{key.GetProperty("key")}={key.GetProperty("val")}"));

        // Each group counts only its own changes.
        var before = await node.Client.SetAsync("spaces/a/x", "7");
        Assert.True((await node.Client.SetAsync("spaces/b/x", "7")).IsSuccess);
        Assert.True((await node.Client.SetAsync("spaces/c", "7")).IsSuccess);
        Assert.Equal(RevisionOf(before) + 1, RevisionOf(await node.Client.SetAsync("spaces/a/x", "8")));

        // The leases of Akka.Cluster end with sessions, so their keys cannot get into a space.
        Assert.Equal("bad_request", (await node.Client.SendAsync(HttpMethod.Put, "/v1/spaces/akka-lease/")).Code);

        await node.DoAsync("cluster", "upgrade");
        foreach (var (request, _) in Refused)
        {
            Assert.Null((await requests.SendAsync(request, "spaces/")).Error);
        }

        Assert.Empty(await node.DoAsync("export", "spaces/"));
    }

    private static long RevisionOf(Answer answer) => long.Parse(answer.Headers["Keva-Revision"], CultureInfo.InvariantCulture);
}
