using Akka.Actor;
using Akka.Coordination;
using Akka.Hosting;
using Keva.Coordination;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Tests.AkkaPlugins;

public sealed class LeaseOptionTests
{
    /// <summary>Akka accepts only an interval below half of the timeout, and its own default is 5 s.</summary>
    [Theory]
    [InlineData(2, 0.4)]
    [InlineData(10, 2)]
    [InlineData(11, 2.2)]
    [InlineData(30, 5)]
    [InlineData(120, 12)]
    public async Task The_default_heartbeat_interval_follows_the_heartbeat_timeout(double timeout, double interval)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        var lease = new KevaLeaseOption { Address = "http://127.0.0.1:1", HeartbeatTimeout = TimeSpan.FromSeconds(timeout) };
        builder.Services.AddAkka("leases", akka => akka.WithKevaLease(lease));
        using var host = builder.Build();
        await host.StartAsync();

        var taken = LeaseProvider.Get(host.Services.GetRequiredService<ActorSystem>()).GetLease("a", "akka.coordination.lease.keva", "me");

        Assert.Equal(TimeSpan.FromSeconds(interval), taken.Settings.TimeoutSettings.HeartbeatInterval);
        await host.StopAsync();
    }
}
