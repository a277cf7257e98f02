using System.Diagnostics;
using Keva.Client;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Extensions;

/// <summary>A hung node keeps its connections open.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class HungNodeTests(ITestOutputHelper output)
{
    [Fact]
    public async Task An_application_gets_new_settings_soon_though_its_node_hangs()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.AllBut(leader).First();
        using var application = new ApplicationUnderTest(follower, leader);
        await using var client = new KevaClient(leader.Url);
        follower.Process.Send(UnixSignal.Stop);
        await client.SetAsync("app/Feature/Limit", "7");

        var began = Stopwatch.GetTimestamp();
        await Eventually.BecomesTrueAsync(() => application.Feature.Limit == 7, "the application has the new setting");
        output.WriteLine($"after {Stopwatch.GetElapsedTime(began).TotalSeconds:f1} s");

        // A node sends a heartbeat every ten seconds, and two heartbeats may be missed.
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, TimeLimit.OfSeconds(15));
    }
}
