using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Application;

/// <summary>
/// The nodes' actor systems form exactly one cluster, whichever node starts it, even after nodes move or lose their data.
/// </summary>
public sealed class ActorClusterTests(ITestOutputHelper output)
{
    [Fact]
    public async Task The_actor_cluster_forms_with_a_majority_and_readmits_moved_or_wiped_nodes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        output.WriteLine($"formed after {await cluster.Nodes.WaitForActorClusterAsync()}");
        await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));

        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        first.Start();
        third.Start();
        await cluster.WaitUntilReadyAsync();
        output.WriteLine($"two of three: after {await new[] { first, third }.WaitForActorClusterAsync()}");
        second.Start();
        await cluster.Nodes.WaitForActorClusterAsync();

        await Task.WhenAll(second.KillAsync(), third.KillAsync());
        second.SwapPortsWith(third);
        cluster.WriteConfiguration();
        second.Start();
        third.Start();
        await cluster.WaitUntilReadyAsync();
        output.WriteLine($"two have swapped places: after {await cluster.Nodes.WaitForActorClusterAsync()}");

        await second.KillAsync();
        second.Wipe();
        second.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        output.WriteLine($"one without its data: after {await cluster.Nodes.WaitForActorClusterAsync()}");
        Assert.True((await second.Client.SetAsync("a", "b")).IsSuccess);
    }

    [Fact]
    public async Task A_broken_link_does_not_hide_a_new_member_from_any_node()
    {
        string[] withoutRelay = [.. ElectionTimeouts.Quick, "transport.relay=off"];
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: withoutRelay, canBeCut: true);
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        var (first, second, third) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        first.Start();
        second.Start();
        await cluster.WaitUntilReadyAsync();
        await new[] { first, second }.WaitForActorClusterAsync();

        cluster.Network.CutOneWay(first, second);
        cluster.Network.CutOneWay(second, first);
        third.Start();
        await third.WaitUntilReadyAsync();
        foreach (var node in cluster.Nodes)
        {
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.ClusterAsync()).Members.Any(member => member.Name == third.Name && member.Akka is not null),
                $"{node.Name} has {third.Name} in its Akka cluster");
        }

        cluster.Network.Heal();
        await cluster.Nodes.WaitForActorClusterAsync();
    }

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task The_actor_cluster_recovers_from_consecutive_restarts_under_load()
    {
        const int Restarts = 6;
        await using var scenario = await FaultScenario.StartAsync(output, settings: ElectionTimeouts.Quick);
        for (var i = 0; i < Restarts; i++)
        {
            var node = scenario.Cluster.Nodes[i % scenario.Cluster.Nodes.Length];
            await node.KillAsync();
            node.Start();
            await node.WaitUntilReadyAsync();
        }

        await scenario.Cluster.Nodes.WaitForActorClusterAsync();
        await scenario.AssertConsistentAsync();
    }
}
