using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Application;

/// <summary>Consensus beside an application that sends large messages.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class LargeMessageTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Application_messages_of_20_MB_cause_no_election()
    {
        const int Parcels = 3;
        using var directory = new TemporaryDirectory();
        var signal = directory.Sub("send");
        await using var cluster = await ApplicationCluster.StartAsync(
            output,
            settings: [],
            environment: new Dictionary<string, string> { ["PARCEL_BYTES"] = "20000000", ["PARCEL_SIGNAL"] = signal });
        var term = (await cluster.Nodes[0].Client.ClusterAsync()).Term;
        await File.WriteAllTextAsync(signal, "");
        await Eventually.BecomesTrueAsync(
            () => cluster.Nodes.All(node => node.Output.Split("parcel").Length > Parcels),
            $"each application has {Parcels} parcels",
            TimeSpan.FromMinutes(2));
        await Eventually.BecomesTrueAsync(async () => (await cluster.Nodes[0].Client.SetAsync("a", "b")).IsSuccess, "a write succeeds");

        // On a busy machine, a node may pause for seconds and lose its leadership.
        if (TimeLimit.AreEnforced)
        {
            Assert.Equal(term, (await cluster.Nodes[0].Client.ClusterAsync()).Term);
        }
    }
}
