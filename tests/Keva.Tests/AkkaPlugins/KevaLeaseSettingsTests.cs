using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Event;
using Akka.Hosting;
using Keva.Coordination;
using Keva.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Tests.AkkaPlugins;

/// <summary>The lease settings of an actor system, and the errors for settings that cannot work.</summary>
public sealed class KevaLeaseSettingsTests
{
    [Fact]
    public void WithKevaLease_configures_the_lease_provider_with_default_timeouts()
    {
        var settings = SettingsOf(akka => akka.WithKevaLease("http://a:3800,http://b:3800"));
        Assert.Equal(typeof(KevaLease), Type.GetType(settings.GetString("lease-class"), throwOnError: true));
        Assert.Equal("http://a:3800,http://b:3800", settings.GetString("address"));
        var times = TimeoutSettings.Create(settings.WithFallback(LeaseProvider.DefaultConfig().GetConfig("akka.coordination.lease")));
        Assert.Equal(
            (120, 12, 5), (times.HeartbeatTimeout.TotalSeconds, times.HeartbeatInterval.TotalSeconds, times.OperationTimeout.TotalSeconds));
    }

    [Fact]
    public void Lease_options_override_the_defaults()
    {
        var settings = SettingsOf(akka => akka.WithKevaLease(lease =>
        {
            lease.KeyPrefix = "shop \"1\"/";
            lease.HeartbeatTimeout = TimeSpan.FromSeconds(5);
            lease.HeartbeatInterval = TimeSpan.FromSeconds(1);
        }));
        Assert.Equal("shop \"1\"/", settings.GetString("key-prefix"));
        Assert.Equal(
            (5, 1), (settings.GetTimeSpan("heartbeat-timeout").TotalSeconds, settings.GetTimeSpan("heartbeat-interval").TotalSeconds));
        Assert.Equal("", settings.GetString("address"));
    }

    [Fact]
    public async Task The_address_check_logs_a_warning_if_the_cluster_refuses_the_client()
    {
        using var system = ActorSystem.Create("app", "akka.stdout-loglevel = off\nakka.loggers = []");
        var warning = new TaskCompletionSource<string>();
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new Listener(warning))), typeof(Warning));
        using var refusing = new FakeNodeHandler((_, _) =>
        {
            var answer = FakeNodeHandler.Json("""{"error":"The cluster asks for a token.","code":"unauthenticated"}""");
            answer.StatusCode = System.Net.HttpStatusCode.Unauthorized;
            return Task.FromResult(answer);
        });
        using var client = refusing.CreateClient();
        var times = new TimeoutSettings(LeaseOwner.HeartbeatInterval, LeaseOwner.HeartbeatTimeout, LeaseOwner.OperationTimeout);
        var lease = new KevaLease(
            new LeaseSettings("app-akka-sbr", "a", times, Config.Empty), client, TimeProvider.System, Logging.GetLogger(system, "test"));
        await lease.TryAddressAsync();
        Assert.Contains("unauthenticated", await warning.Task.WaitAsync(TimeSpan.FromSeconds(30)), StringComparison.Ordinal);
    }

    private static Config SettingsOf(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "app");
        configure(builder);
        return builder.Configuration.Value.GetConfig(KevaLease.ConfigPath);
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(TaskCompletionSource<string> heard) => Receive<Warning>(warning => heard.TrySetResult(warning.Message.ToString()!));
    }
}
