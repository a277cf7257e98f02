using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Locks;

public sealed class LockQueueTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_lock_skips_a_waiter_whose_node_has_stopped()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var (staying, stopping) = (cluster.Nodes[0], cluster.Nodes[1]);
        var sessions = new List<string>();
        for (var i = 0; i < 3; i++)
        {
            sessions.Add((await staying.Client.SendAsync(HttpMethod.Post, "/v1/sessions", """{"ttl":"1h"}"""u8.ToArray())).Json
                .GetProperty("id")
                .GetString()!);
        }

        Assert.True((await AskAsync(staying, sessions[0])).IsSuccess);
        var before = await WatchersAsync(stopping);
        var waiting = AskAsync(stopping, sessions[1], "1m");
        await Eventually.BecomesTrueAsync(async () => await WatchersAsync(stopping) != before, "somebody waits for the lock");

        Assert.Equal(0, (await stopping.StopAsync()).ExitCode);

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "stopping"), ((await waiting).Status, (await waiting).Code));
        await staying.Client.SendAsync(HttpMethod.Delete, "/v1/sessions/" + sessions[0]);
        Assert.True((await AskAsync(staying, sessions[2])).IsSuccess);
    }

    private static async Task<string> WatchersAsync(NodeUnderTest node) =>
        (await node.Client.SendAsync(HttpMethod.Get, "/metrics")).Text
            .Split('\n')
            .Single(line => line.StartsWith("keva_store_watchers", StringComparison.Ordinal));

    private static Task<Answer> AskAsync(NodeUnderTest node, string session, string wait = "1ms") =>
        node.Client.SendAsync(
            HttpMethod.Post, "/v1/locks/report", Encoding.UTF8.GetBytes($$"""{"session":"{{session}}","wait":"{{wait}}"}"""));
}
