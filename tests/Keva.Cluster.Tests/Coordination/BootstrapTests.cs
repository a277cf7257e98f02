using System.Net;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Http.Dsl;
using Akka.Management;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using Akka.Remote.Hosting;
using Ceen.Httpd;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Coordination;

/// <summary>
/// Akka.Management's bootstrap with Keva's discovery, as docs/applications/AKKA.md describes it. The test needs a cluster of its own,
/// because gossip remembers the agents for a day.
/// </summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class BootstrapTests(ITestOutputHelper output)
{
    [FactIfProgram("serf")]
    public async Task Actor_systems_without_seed_nodes_form_one_cluster_and_a_later_system_joins_it()
    {
        await using var keva = await ClusterUnderTest.StartAsync(output, size: 1);
        await using var first = await Instance.StartAsync("shop1", keva.Nodes[0]);
        await using var second = await Instance.StartAsync("shop2", keva.Nodes[0]);
        await using var third = await Instance.StartAsync("shop3", keva.Nodes[0]);
        await WaitForOneClusterAsync(first, second, third);

        await using var later = await Instance.StartAsync("shop4", keva.Nodes[0]);

        await WaitForOneClusterAsync(first, second, third, later);
    }

    private static Task WaitForOneClusterAsync(params Instance[] instances)
    {
        var addresses = instances.Select(instance => instance.Cluster.SelfAddress).ToHashSet();
        return Eventually.BecomesTrueAsync(
            () => instances.All(instance => addresses.SetEquals(
                instance.Cluster.State.Members.Where(member => member.Status == MemberStatus.Up).Select(member => member.Address))),
            $"{instances.Length} actor systems are one cluster");
    }

    /// <summary>An actor system, and the Serf agent beside it.</summary>
    private sealed class Instance(SerfAgentUnderTest agent, IHost host) : IAsyncDisposable
    {
        private const string Loopback = "127.0.0.1";

        private readonly CancellationTokenSource stop = new();
        private Task server = Task.CompletedTask;

        public Akka.Cluster.Cluster Cluster => Akka.Cluster.Cluster.Get(Actors);

        private ActorSystem Actors => host.Services.GetRequiredService<ActorSystem>();

        public static async Task<Instance> StartAsync(string name, NodeUnderTest keva)
        {
            var port = FreePorts.Next();
            var builder = Host.CreateEmptyApplicationBuilder(settings: null);
            builder.Services.AddAkka("shop", akka => akka
                .WithRemoting(Loopback, FreePorts.Next())
                .WithClustering()
                .WithAkkaManagement(hostName: Loopback, port: port, bindHostname: Loopback, bindPort: port)
                .WithClusterBootstrap(serviceName: "shop", portName: "management", requiredContactPoints: 3, autoStart: false)
                .WithKevaDiscovery(keva.Url));
            var agent = await SerfAgentUnderTest.StartAsync(
                name, $"-join={keva.PeerAddress}", "-tag", "cluster=shop", "-tag", $"management={Loopback}:{port}");
            var instance = new Instance(agent, builder.Build());
            try
            {
                await instance.BootstrapAsync(port);
                return instance;
            }
            catch
            {
                await instance.DisposeAsync();
                throw;
            }
        }

        public async ValueTask DisposeAsync()
        {
            await agent.DisposeAsync();
            await host.StopAsync();
            host.Dispose();
            await stop.CancelAsync();
            await server;
            stop.Dispose();
        }

        // Akka.Management can open its port itself only with Ceen.Httpd 0.9.9, and this project has 0.9.10. So serve its routes here.
        private async Task BootstrapAsync(int port)
        {
            await host.StartAsync();
            var routes = new ServerConfig { Router = new AkkaRouter(Actors, AkkaManagement.Get(Actors).Routes()) };
            server = HttpServer.ListenAsync(new IPEndPoint(IPAddress.Loopback, port), usessl: false, routes, stop.Token);
            await ClusterBootstrap.Get(Actors).Start();
        }
    }
}
