using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Versions;

/// <summary>Versions in a cluster that can still go back to release 1.2.</summary>
public sealed class OlderClusterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_commands_say_what_the_cluster_lacks_until_it_is_upgraded()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1, ["cluster.command-version=15"]);
        var node = cluster.Nodes[0];

        var kept = await node.OperateAsync("kv", "versions", "keep", "settings/");
        Assert.True((await node.Client.SetAsync("settings/password", "secret")).IsSuccess);
        Assert.True((await node.Client.SetAsync("settings/password", "new")).IsSuccess);
        var purged = await node.OperateAsync("kv", "versions", "purge", "settings/password");

        Assert.Contains("keva cluster upgrade", kept.Errors, StringComparison.Ordinal);
        Assert.Contains("release 1.2", purged.Errors, StringComparison.Ordinal);
        Assert.Equal("compacted", (await node.Client.SendAsync(HttpMethod.Get, "/v1/storage/watch?prefix=settings/&since=0")).Code);
        Assert.Contains("keva cluster upgrade", (await node.OperateAsync("kv", "versions", "list")).Errors, StringComparison.Ordinal);
        await node.OperateAsync("cluster", "upgrade");
        Assert.Equal("", (await node.OperateAsync("kv", "versions", "list")).Errors);
    }
}
