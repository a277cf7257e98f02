using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;
using Keva.Client;
using Keva.Coordination;
using Keva.Discovery;
using Keva.DistributedLock;
using Keva.Tests.Node.Services.Access;

namespace Keva.Tests.AkkaPlugins;

/// <summary>Checks the token rights that docs/applications/CONNECTING.md lists for locks, leases and discovery.</summary>
public sealed class CoordinationRightsTests(GuardedNode node) : IClassFixture<GuardedNode>
{
    [Fact]
    public async Task Locks_and_leases_need_only_key_rights_while_discovery_needs_the_operate_right()
    {
        var url = node.Alone.Node.Addresses[0].ToString();
        await using var admin = new KevaClient(new KevaClientOptions { Addresses = url, Token = node.SecretOf("admin") });
        var token = await admin.Operations.CreateTokenAsync("coordinated", ["write:nightly-report", "write:akka-lease/*", "operate"]);
        await using var client = new KevaClient(new KevaClientOptions { Addresses = url, Token = token });

        await using var handle = await new KevaDistributedSynchronizationProvider(client).CreateLock("nightly-report").TryAcquireAsync();
        Assert.NotNull(handle);

        var times = new TimeoutSettings(LeaseOwner.HeartbeatInterval, LeaseOwner.HeartbeatTimeout, LeaseOwner.OperationTimeout);
        var lease = new KevaLease(
            new LeaseSettings("app-akka-sbr", "a", times, Config.Empty), client, TimeProvider.System, NoLogger.Instance);
        Assert.True(await lease.Acquire());
        Assert.True(await lease.Release());

        Assert.Single((await new SerfDiscovery(client).Lookup("keva", TimeSpan.FromSeconds(10))).Addresses);
    }
}
