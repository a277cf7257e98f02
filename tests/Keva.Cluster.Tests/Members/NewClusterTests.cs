using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Order;
using Keva.Store.Commands;

namespace Keva.Cluster.Tests.Members;

/// <summary>A new or restored cluster has every feature.</summary>
public sealed class NewClusterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_new_cluster_counts_and_watches_all_keys_of_all_groups_while_a_node_is_down()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var node = cluster.Nodes[0];
        await cluster.CreateSpacesAsync("s/");
        await node.KillAndDetectAsync(cluster.Nodes[2]);
        await node.WriteToAllAsync(["", "s/"]);
        await using var watcher = await RawHttpWatcher.FromNowAsync([node], "");
        await using var keva = new KevaClient(node.Url);

        Assert.Equal((1, 1), (await keva.IncrementAsync("n"), await keva.IncrementAsync("s/n")));

        await Eventually.BecomesTrueAsync(
            () => watcher.Received.Count(change => change.Key is "n" or "s/n") == 2, "the watch has both increments");
        Assert.Equal(CommandVersions.Latest, await VersionAsync(node));
    }

    [Fact]
    public async Task Nodes_with_a_seed_list_form_their_cluster_at_the_latest_version()
    {
        await using var cluster = new ClusterUnderTest(output, size: 0, ["membership.bootstrap-expect=2"]);
        var (first, second) = (cluster.Add("host1"), cluster.Add("host2"));
        first.Seeds = second.Seeds = [first.PeerAddress, second.PeerAddress];
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();

        Assert.Equal(CommandVersions.Latest, await VersionAsync(second));
    }

    [Fact]
    public async Task A_restored_cluster_has_the_latest_version()
    {
        using var directory = new TemporaryDirectory();
        await using (var cluster = await ClusterUnderTest.StartAsync(output, size: 1))
        {
            await cluster.CreateSpacesAsync("s/");
            Assert.True((await cluster.Nodes[0].Client.SetAsync("s/key", "7")).IsSuccess);
            await cluster.Nodes[0].DoAsync("backup", directory.Sub("backup"));
        }

        var restore = await KevaProcess.RunAsync(
            ["restore", directory.Sub("backup"), "--working-directory", directory.Sub("restored"), "--node-identity", "host1"]);

        Assert.True(restore.ExitCode == 0, restore.Errors);
        await using var restored = await ClusterUnderTest.StartAsync(output, size: 1, directoryOf: _ => directory.Sub("restored"));
        await using var keva = new KevaClient(restored.Nodes[0].Url);
        Assert.Equal(7, (await keva.GetJsonAsync<int>("s/key"))!.Value);
        Assert.Equal(CommandVersions.Latest, await VersionAsync(restored.Nodes[0]));
    }

    private static async Task<int> VersionAsync(NodeUnderTest node)
    {
        // After a linearizable read, the node knows the committed configuration.
        await node.Client.GetAsync("any");
        return (await node.Client.SendAsync(HttpMethod.Get, "/v1/cluster")).Json.GetProperty("command_version").GetInt32();
    }
}
