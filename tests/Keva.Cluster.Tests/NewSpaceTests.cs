using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests;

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
    public async Task A_new_space_elects_its_leader_without_a_timeout_and_another_node_deletes_it_at_once()
    {
        // Creating a space fails if its first election takes 15 s.
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ["raft.election-timeout=20s"]);
        await cluster.Nodes[0].DoAsync("cluster", "upgrade");

        await Task.WhenAll(Enumerable.Range(0, 6).Select(async number =>
        {
            var path = $"/v1/spaces/space{number}/";
            var created = await cluster.Nodes[number % 3].Client.SendAsync(HttpMethod.Put, path);
            Assert.True(created.IsSuccess, created.ToString());
            var deleted = await cluster.Nodes[(number + 1) % 3].Client.SendAsync(HttpMethod.Delete, path);
            Assert.True(deleted.IsSuccess, deleted.ToString());
        }));
    }
}
