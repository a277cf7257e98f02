using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Members;

/// <summary>Nodes that restart at a different address. A node's identity is on its disk and does not depend on its address.</summary>
public sealed class MoveTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_cluster_whose_nodes_have_all_moved_is_up_again_with_its_data()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        Assert.True((await cluster.Nodes[0].Client.SetAsync("kept", "x")).IsSuccess);
        var ids = IdsOf(await cluster.Nodes[0].Client.ClusterAsync());
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        foreach (var node in cluster.Nodes)
        {
            node.TakeOtherPorts();
        }

        cluster.WriteConfiguration();
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await WaitForNewAddressesAsync(cluster);
        Assert.Equal(ids, IdsOf(await cluster.Nodes[0].Client.ClusterAsync()));
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal("x", (await node.Client.GetAsync("kept")).Text);
        }

        // Move one node while the others keep running with the old file. Then move it again, now that the others know it.
        var moved = cluster.AllBut(await cluster.LeaderAsync())[0];
        var before = moved.PeerAddress;
        for (var round = 0; round < 2; round++)
        {
            await moved.StopAsync();
            moved.TakeOtherPorts();
            cluster.WriteConfiguration();
            moved.Start();
            await moved.WaitUntilReadyAsync();
            output.WriteLine($"all show where it is after {await WaitForNewAddressesAsync(cluster)}");
        }

        // Gossip sees two nodes with this name until it declares the old address failed. The moved node must survive that.
        await cluster.AllBut(moved)[0].WaitForLogAsync($"Gossip: {moved.Name} at {before} has failed");
        Assert.True(moved.IsRunning, moved.Log);

        // Check that the moved node votes: the majority now depends on it.
        await cluster.AllBut(moved)[0].KillAsync();
        await Eventually.BecomesTrueAsync(
            async () => (await moved.Client.SetAsync("by two", "y")).IsSuccess, "the moved node and one other are a majority");
        Assert.Equal("y", (await cluster.AllBut(moved)[1].Client.GetAsync("by two")).Text);
    }

    private static IEnumerable<string> IdsOf(ClusterResponse view) => view.Members.Select(member => member.Id);

    private static async Task<TimeSpan> WaitForNewAddressesAsync(ClusterUnderTest cluster)
    {
        var took = await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: cluster.Nodes.Length);
        foreach (var node in cluster.Nodes)
        {
            await Eventually.BecomesTrueAsync(
                async () =>
                {
                    var view = await node.Client.ClusterAsync();
                    return cluster.Nodes.All(other => view[other.Name].KevaAddress == other.PeerAddress);
                },
                $"{node.Name} shows where all nodes are");
        }

        return took;
    }
}
