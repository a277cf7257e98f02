using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;
using Keva.Cluster.Tests.Harness;
using Keva.Coordination;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Cluster.Tests.Coordination;

/// <summary>Leases as Akka loads them, on a real cluster.</summary>
public sealed class LeaseTests(ThreeSharedNodes fixture, ITestOutputHelper output) : IClassFixture<ThreeSharedNodes>
{
    private const string Singleton = "app-singleton-akka://app/user/only-one";

    [Fact]
    public async Task An_Akka_lease_survives_a_leader_crash_and_passes_to_another_actor_system_on_release()
    {
        using var first = await StartAsync();
        using var second = await StartAsync();
        var losses = 0;
        var here = LeaseOf(first, "app@a:1");
        var there = LeaseOf(second, "app@b:1");
        Assert.True(await here.Acquire(_ => losses++));
        Assert.False(await there.Acquire());

        var leader = await fixture.Cluster.LeaderAsync();
        await leader.KillAsync();
        await fixture.Cluster.LeaderAsync();
        Assert.False(await there.Acquire());
        Assert.True(here.CheckLease());
        leader.Start();
        await leader.WaitUntilReadyAsync();

        Assert.Equal(0, losses);
        Assert.True(await here.Release());
        Assert.True(await there.Acquire());
        Assert.True(await there.Release());
    }

    [Fact]
    public async Task A_restarted_owner_reacquires_its_lease_at_once()
    {
        using var other = await StartAsync();
        using (var killed = await StartAsync())
        {
            Assert.True(await LeaseOf(killed, "app@c:1", "shard-1").Acquire());
        }

        Assert.False(await LeaseOf(other, "app@b:1", "shard-1").Acquire());
        using var again = await StartAsync();
        Assert.True(await LeaseOf(again, "app@c:1", "shard-1").Acquire());
        Assert.True(await LeaseOf(again, "app@c:1", "shard-1").Release());
        Assert.True(await LeaseOf(other, "app@b:1", "shard-1").Acquire());
    }

    [Fact]
    public async Task A_lease_keeps_its_owner_while_its_key_is_spread_and_brought_back()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 1);
        var node = cluster.Nodes[0];
        using var application = await StartAsync(node.Url);
        var (owner, rival) = (LeaseOf(application, "app@a:1"), LeaseOf(application, "app@b:1"));
        Assert.True(await owner.Acquire());

        foreach (var move in (string[])["spread", "unspread"])
        {
            await node.DoAsync(move, "--force", "--yes");

            Assert.False(await rival.Acquire());
            Assert.True(owner.CheckLease());
            Assert.True(await owner.Release());
            Assert.True(await rival.Acquire());
            (owner, rival) = (rival, owner);
        }
    }

    private static Lease LeaseOf(IHost application, string owner, string name = Singleton) =>
        LeaseProvider.Get(application.Services.GetRequiredService<ActorSystem>()).GetLease(name, KevaLease.ConfigPath, owner);

    private async Task<IHost> StartAsync(string? addresses = null)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddAkka("app", akka => akka.WithKevaLease(lease =>
        {
            lease.Address = addresses ?? fixture.Addresses;
            lease.HeartbeatTimeout = TimeSpan.FromSeconds(10);
            lease.HeartbeatInterval = TimeSpan.FromSeconds(1);
        }));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
