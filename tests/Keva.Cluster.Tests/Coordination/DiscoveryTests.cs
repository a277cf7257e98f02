using Akka.Actor;
using Akka.Hosting;
using Keva.Cluster.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Coordination;

/// <summary>Discovery as Akka loads it, on a real cluster.</summary>
public sealed class DiscoveryTests(ThreeSharedNodes fixture) : IClassFixture<ThreeSharedNodes>
{
    private static readonly TimeSpan MaxWait = Eventually.Deadline;

    [Fact]
    public async Task A_lookup_by_cluster_name_returns_all_nodes()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddAkka("app", akka => akka.WithKevaDiscovery(fixture.Addresses));
        using var host = builder.Build();
        await host.StartAsync();
        var discovery = Akka.Discovery.Discovery.Get(host.Services.GetRequiredService<ActorSystem>()).Default;

        var found = await discovery.Lookup("keva", MaxWait);
        Assert.Equal(
            fixture.Cluster.Nodes.Select(node => node.UserPort).Order(), found.Addresses.Select(target => target.Port!.Value).Order());
        Assert.All(found.Addresses, target => Assert.Equal(System.Net.IPAddress.Loopback, target.Address));
        Assert.Empty((await discovery.Lookup("nobody", MaxWait)).Addresses);
    }
}
