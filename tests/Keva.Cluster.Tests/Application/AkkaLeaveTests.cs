using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Application;

/// <summary>An application calls Akka's <c>Cluster.Leave</c>, as <c>pbm cluster leave</c> does.</summary>
public sealed class AkkaLeaveTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Release)]
    public async Task The_node_is_removed_only_if_its_replica_can_move()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, settings: []);
        var staying = cluster.Nodes[0];
        var leaving = cluster.Nodes[2];
        await cluster.CreateSpacesAsync("shop/");
        Assert.True((await staying.Client.SetAsync("shop/price", "10")).IsSuccess);

        await LeaveAsync(leaving);

        Assert.Contains("no other node can take it", leaving.Log, StringComparison.Ordinal);
        Assert.Contains(leaving.Name, (await staying.Client.ClusterAsync()).Names);

        var successor = cluster.Add("host4", staying);
        successor.Program = leaving.Program;
        successor.Start();
        leaving.Start();
        await cluster.WaitUntilReadyAsync();
        await cluster.Nodes.WaitForActorClusterAsync();

        await LeaveAsync(leaving);

        await cluster.AllBut(leaving).WaitForMembersAsync(cluster.AllBut(leaving), voters: 3);
        await staying.WaitForWholeSpacesAsync();
        Assert.Equal("10", (await successor.Client.GetAsync("shop/price")).Text);
    }

    private static async Task LeaveAsync(NodeUnderTest node)
    {
        await node.Process.WriteLineAsync("leave");

        // Akka.Hosting chooses the exit code, because the actor system ends before the host.
        Assert.Contains("Stopped", (await node.Process.WaitForEndAsync()).Output, StringComparison.Ordinal);
    }
}
