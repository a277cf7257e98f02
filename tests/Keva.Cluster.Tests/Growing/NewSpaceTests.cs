using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Order;

namespace Keva.Cluster.Tests.Growing;

/// <summary>A script need not pause between starting a cluster, creating a space and using that space.</summary>
public sealed class NewSpaceTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("space", "create", "cache/")]
    [InlineData("spread", "cache/", "--yes")]
    public async Task A_group_is_founded_as_soon_as_its_last_member_is_ready(params string[] command)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        await cluster.Nodes[2].StopAsync();
        cluster.Nodes[2].Start();
        await cluster.Nodes[2].WaitUntilReadyAsync();

        await cluster.Nodes[1].DoAsync(command);
    }

    [Fact]
    public async Task The_prefix_of_a_dissolved_space_can_be_reused_and_its_watch_continues()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, settings: ["store.empty-group-lifetime=1h"]);
        var node = cluster.Nodes[0];
        await node.DoAsync("space", "create", "s/");
        await using var watcher = await RawHttpWatcher.FromNowAsync([node], "s/");
        var first = (await node.Client.SetAsync("s/y/key", "x")).Revision;
        await node.DoAsync("unspread", "s/", "--yes");

        await node.DoAsync("spread", "--keep", "s/x/", "--dry-run");
        Assert.Equal("precondition_failed", (await node.Client.SendAsync(HttpMethod.Put, "/v1/spaces/s/y/")).Code);
        Assert.Single(await node.SpacesAsync());
        await node.DoAsync("space", "create", "s/x/");
        await node.DoAsync("unspread", "s/x/", "--yes");
        await node.DoAsync("space", "create", "s/", "--move-keys");

        Assert.Equal("x", (await node.Client.GetAsync("s/y/key")).Text);
        var last = (await node.Client.SetAsync("s/x/key", "x")).Revision;
        await Eventually.BecomesTrueAsync(() => watcher.Received.Length >= 2, "the watch has both changes");
        Assert.Equal([first, last], watcher.Received.Select(change => change.Revision));
    }
}
