using System.Globalization;
using System.Text;
using System.Text.Json;
using Keva.Benchmarks.Hosts;
using Keva.Client;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Growing;

/// <summary><c>Keva-After</c> on real nodes.</summary>
public sealed class WriteOrderTests(ITestOutputHelper output)
{
    private const string After = "Keva-After";
    private const string Foreign = "9000000000000000000";
    private const int Pairs = 40;

    [FactOnHosts]
    public async Task A_later_write_gets_the_higher_revision_on_two_sites_25_ms_apart()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 6, onHosts: true);
        await cluster.CreateSpacesAsync("east/", "west/");
        var east = await cluster.ReplicasOfAsync("east/");
        var west = await cluster.ReplicasOfAsync("west/");
        Assert.Empty(east.Intersect(west));
        cluster.Hosts.SetAround(new LinkFault(Delay: TimeSpan.FromMilliseconds(25)), [.. east.Select(node => node.Host)]);

        // Counters that were in step stay in step. After a restart, the western ones know only readings that are 25 ms old.
        await Task.WhenAll(west.Select(node => node.KillAsync()));
        Array.ForEach(west, node => node.Start());
        await cluster.WaitUntilReadyAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.WriteToAllAsync(["east/", "west/", "main/"])));

        output.WriteLine($"Without the header, {await CountInversionsAsync(east, west, hasHeader: false)} of {Pairs} pairs are inverted.");
        Assert.Equal(0, await CountInversionsAsync(east, west, hasHeader: true));

        await using var keva = new KevaClient(cluster.ClientSide.OptionsFor(cluster.Nodes));
        for (var i = 0; i < Pairs; i++)
        {
            Assert.True(await keva.SetAsync("east/data", "1") < await keva.SetAsync("west/done", "1"));
        }

        Assert.True(await VerifyAsync(east[0]) > 0);
    }

    [Fact]
    public async Task Every_write_honours_the_header_once_there_are_two_groups_and_no_read_does()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        AssertIgnored(await SendAsync(node, "PUT /v1/storage/key/k 1", Foreign));
        await cluster.CreateSpacesAsync("s/");
        var session = (await SendAsync(node, """POST /v1/sessions {"ttl":"10m"}""", "0")).Json.GetProperty("id").GetString();
        string[] writes =
        [
            "PUT /v1/storage/key/s/k 1", "POST /v1/storage/key/s/k 1", "PATCH /v1/storage/key/s/k?ttl=1h", "DELETE /v1/storage/key/s/k",
            "DELETE /v1/storage/keys?prefix=s/", """POST / {"cmd":"incr","key":"n"}""",
            """POST /v1/storage/txn {"then":[{"cmd":"set","key":"k","val":"2"}]}""", "POST /v1/sessions {}", $"PUT /v1/sessions/{session}",
            $$"""POST /v1/locks/l {"session":"{{session}}"}""", $"DELETE /v1/locks/l?session={session}", $"DELETE /v1/sessions/{session}",
        ];
        foreach (var write in writes)
        {
            Assert.Equal("unknown_revision", (await SendAsync(node, write, Foreign)).Code);
            Assert.Equal("bad_request", (await SendAsync(node, write, "-1")).Code);
            var done = await SendAsync(node, write, "1");
            Assert.True(done.IsSuccess, $"{write}: {done}");
            Assert.Equal("1", done.Headers[After]);
        }

        AssertIgnored(await SendAsync(node, "GET /v1/storage/key/k", Foreign));
        AssertIgnored(await SendAsync(node, "HEAD /v1/storage/key/k", Foreign));
        AssertIgnored(await SendAsync(node, """POST / {"cmd":"get","key":"k"}""", Foreign));
        AssertIgnored(await SendAsync(node, """POST /v1/storage/txn {"then":[{"cmd":"get","key":"k"}]}""", Foreign));
        Assert.Equal("1", (await node.Client.GetAsync("n")).Text);

        var first = await WriteOnceAsync(node, after: "1");
        Assert.Equal(first, await WriteOnceAsync(node, after: first));
    }

    private static void AssertIgnored(Answer answer) => Assert.True(answer.IsSuccess && !answer.Headers.ContainsKey(After), answer.Text);

    /// <param name="request">The method, the path and perhaps a body, with spaces between them.</param>
    private static Task<Answer> SendAsync(NodeUnderTest node, string request, string after)
    {
        var words = request.Split(' ');
        var body = words is [_, _, var text] ? Encoding.UTF8.GetBytes(text) : null;
        return node.Client.SendAsync(new HttpMethod(words[0]), words[1], body, body is null ? null : "application/json", (After, after));
    }

    private static async Task<string> WriteOnceAsync(NodeUnderTest node, string after)
    {
        using var http = new HttpClient(node.ClientSide.CreateHandler());
        using var write = new HttpRequestMessage(HttpMethod.Put, node.Url + NodeClient.PathOf("s/once"));
        write.Headers.Add("Idempotency-Key", "once");
        write.Headers.Add(After, after);
        using var answer = await http.SendAsync(write);
        return answer.Headers.GetValues("Keva-Revision").Single();
    }

    private static async Task<int> CountInversionsAsync(NodeUnderTest[] east, NodeUnderTest[] west, bool hasHeader)
    {
        var inversions = 0;
        for (var i = 0; i < Pairs; i++)
        {
            var data = await east[i % east.Length].Client.SetAsync("east/data", "1");
            var node = west[i % west.Length];
            var done = await (hasHeader
                ? SendAsync(node, "PUT /v1/storage/key/west/done 1", data.Revision.ToString(CultureInfo.InvariantCulture))
                : node.Client.SetAsync("west/done", "1"));
            inversions += done.Revision > data.Revision ? 0 : 1;
        }

        return inversions;
    }

    /// <summary>Returns how many writes <c>keva verify</c> has found in order.</summary>
    private static async Task<long> VerifyAsync(NodeUnderTest node)
    {
        var run = await node.OperateAsync("verify", "--all-spaces", "--duration", "2s", "--format", "json");
        using var report = JsonDocument.Parse(run.Output);
        Assert.False(report.RootElement.GetProperty("verdict").ValueEquals("broken"), run.Output);
        return report.RootElement.GetProperty("ordered_writes").GetInt64();
    }
}
