using Keva.Cluster.Tests.Application;
using Keva.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Timed;

/// <summary>
/// Consensus beside an application that sends large messages. The test runs alone, because on a busy machine a node may pause for seconds
/// and lose its leadership.
/// </summary>
[Collection(AloneOnTheMachine.Name)]
public sealed class LargeMessageTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Messages_of_20_MB_between_the_actors_of_applications_cost_no_leader()
    {
        const int Parcels = 3;
        await using var cluster = await ApplicationCluster.StartAsync(
            output, FaultScenario.CalmElections, environment: new Dictionary<string, string> { ["PARCEL_BYTES"] = "20000000" });
        var term = (await cluster.Nodes[0].Client.ClusterAsync()).Term;
        await Eventually.BecomesTrueAsync(
            () => cluster.Nodes.All(node => node.Output.Split("parcel").Length > Parcels),
            $"each application has {Parcels} parcels",
            TimeSpan.FromMinutes(1));
        Assert.True((await cluster.Nodes[0].Client.SetAsync("a", "b")).IsSuccess);
        Assert.Equal(term, (await cluster.Nodes[0].Client.ClusterAsync()).Term);
    }
}
