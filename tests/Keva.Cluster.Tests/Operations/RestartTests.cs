using System.Diagnostics;
using System.Text;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Operations;

/// <summary>Nodes that restart with their data.</summary>
public sealed class RestartTests(ITestOutputHelper output)
{
    private const int ManyKeys = 50_000;

    // Reading this many keys takes a fraction of the program's start-up time. A blocking operation per key would take far longer.
    private static readonly TimeSpan RestartLimit = TimeLimit.OfSeconds(3);

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task Acknowledged_writes_and_revision_order_survive_kill_9_of_all_nodes_under_load()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            output, settings: [.. ElectionTimeouts.Quick, "journal.checkpoint-interval=200ms"]);
        await using var load = new WriteLoad("before", cluster.Nodes, writers: 32);
        await load.WaitForMoreAsync(2_000);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await load.StopAsync();

        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        foreach (var node in cluster.Nodes)
        {
            await load.AssertAllThereAsync(node);
        }

        var highest = load.Acknowledged.Max(write => write.Revision);
        var next = await cluster.Nodes[2].Client.SetAsync("after", "x");
        Assert.True(next.Revision > highest, $"revision {next.Revision} after {highest} was acknowledged");
        load.AssertRevisionsFollowTime();
        output.WriteLine($"{load.Acknowledged.Count} writes acknowledged before the nodes were killed");
    }

    [Fact]
    public async Task Peers_reconnect_to_a_restarted_node_without_waiting_for_the_backoff()
    {
        string[] settings = ["transport.reconnect-backoff-min=1m", "transport.reconnect-backoff-max=1m"];
        await using var cluster = new ClusterUnderTest(output, size: 2, [.. ElectionTimeouts.Quick, .. settings]);
        var (first, second) = (cluster.Nodes[0], cluster.Nodes[1]);
        first.Start();
        await Eventually.BecomesTrueAsync(async () => (await first.Client.GetAsync("a")).Code == "joining", "the first node has loaded");
        second.Start();
        await cluster.WaitUntilReadyAsync();

        await second.KillAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await first.Client.ClusterAsync())["host2"].Status == "failed", "the first node misses the second");
        second.Start();
        await cluster.WaitUntilReadyAsync();
        Assert.True((await second.Client.SetAsync("a", "b")).IsSuccess);
    }

    [Fact]
    public async Task A_restarted_follower_is_ready_only_after_it_has_caught_up()
    {
        const int Missed = 200;
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.AllBut(leader)[0];
        await follower.KillAsync();
        await BulkLoad.RunAsync([leader.UserPort], connections: 8, Missed, new byte[100_000]);
        Assert.True((await leader.Client.SetAsync("last", "x")).IsSuccess);

        follower.Start();
        await Eventually.BecomesTrueAsync(follower.Client.IsReadyAsync, "the follower is ready", pause: TimeSpan.FromMilliseconds(5));

        Assert.Equal("x", (await follower.Client.GetStaleAsync("last")).Text);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task A_node_with_many_keys_is_ready_again_within_seconds()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        var loading = Stopwatch.StartNew();
        await BulkLoad.RunAsync([node.UserPort], connections: 64, ManyKeys, Encoding.ASCII.GetBytes(new string('v', 100)));
        output.WriteLine($"{ManyKeys} keys in {loading.Elapsed.TotalSeconds:f1} s");
        await node.KillAsync();

        var restart = Stopwatch.StartNew();
        node.Start();
        await node.WaitUntilReadyAsync();
        var used = node.Process.ProcessorTime;
        output.WriteLine($"ready after {restart.Elapsed.TotalMilliseconds:f0} ms and {used.TotalMilliseconds:f0} ms of processor time");
        Assert.Equal(100, (await node.Client.GetAsync(BulkLoad.KeyOf(0))).Body.Length);
        Assert.Equal(100, (await node.Client.GetAsync(BulkLoad.KeyOf(ManyKeys - 1))).Body.Length);
        Assert.True(used <= RestartLimit, $"a restart with {ManyKeys} keys took {used.TotalSeconds:f1} s of processor time");
    }
}
