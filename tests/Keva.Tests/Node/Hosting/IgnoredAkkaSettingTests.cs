using Akka.Configuration;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Clustering;
using Keva.Node.Transport.Associations;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Hosting;

/// <summary>If Keva overrides an Akka.NET setting, it names that setting and says what to use instead.</summary>
public sealed class IgnoredAkkaSettingTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Each_ignored_Akka_setting_is_reported_with_its_location()
    {
        var file = directory.Write("mine.conf", """
            akka {
              loglevel = INFO
              cluster.seed-nodes = ["akka.tcp://keva@10.0.0.1:4053"]
              cluster.roles = [worker]
              remote.dot-netty.tcp.port = 4053
              remote.retry-gate-closed-for = 5s
              actor.deployment { /worker { router = round-robin-pool, nr-of-instances = 5 } }
              actor.serialization-bindings { "System.Object" = json }
            }
            """);

        var ignored = Find(new StartOptions { Hocon = [file], Set = ["akka.cluster.split-brain-resolver.active-strategy=keep-majority"] });

        Assert.Equal(
            [
                (" --set akka.cluster.split-brain-resolver.active-strategy",
                    "The log decides which nodes are down; the time is cluster.down-after."),
                ($"{file}:3 akka.cluster.seed-nodes", "Nodes find each other through keva.toml or --join."),
                ($"{file}:5 akka.remote.dot-netty.tcp.port",
                    "Nodes connect through keva_port, with the settings of transport and the certificates of [security]."),
                ($"{file}:6 akka.remote.retry-gate-closed-for", "Keva needs its own value there."),
            ],
            ignored
                .Select(one =>
                    (one.Origin.StartsWith("--set", StringComparison.Ordinal) ? $" {one.Origin}" : $"{one.Origin} {one.Setting}",
                        one.Instead))
                .Order());
    }

    [Fact]
    public void Every_Akka_setting_that_Keva_overrides_is_reported()
    {
        var needed = Leaves(ActorClusterConfiguration.Common)
            .Concat(Leaves(ActorClusterConfiguration.WithoutApplication))
            .Concat(Leaves(RemotingConfiguration.Hocon))
            .Distinct()
            .ToArray();
        Assert.True(needed.Length > 20, string.Join(", ", needed));

        var ignored = Find(new StartOptions { Set = [.. needed.Select(path => $"{path}=mine")] });

        Assert.Equal(needed.Order(StringComparer.Ordinal), ignored.Select(one => one.Setting).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_default_configuration_has_no_ignored_Akka_settings() => Assert.Empty(Find(new StartOptions()));

    [Fact]
    public void An_embedded_node_reports_that_Akka_settings_belong_in_the_application()
    {
        var settings = Load(new StartOptions { Set = ["akka.loglevel=DEBUG"] });

        var ignored = Assert.Single(IgnoredAkkaSettings.Find(settings.Akka, ConfigurationFactory.Default(), isInApplication: true));

        Assert.Equal("In an application, set it where the application configures Akka.NET (AddHocon).", ignored.Instead);
    }

    private static IgnoredAkkaSetting[] Find(StartOptions options)
    {
        var settings = Load(options);
        return [.. IgnoredAkkaSettings.Find(
            settings.Akka,
            StandaloneActorSystem.CreateConfiguration(settings, Config.Empty).WithFallback(ConfigurationFactory.Default()),
            isInApplication: false)];
    }

    private static NodeSettings Load(StartOptions options)
    {
        var loaded = SettingsLoader.Load(options);
        Assert.Empty(loaded.Problems);
        return loaded.Settings!;
    }

    private static IEnumerable<string> Leaves(Config config) => Leaves("", config.Root);

    private static IEnumerable<string> Leaves(string path, Akka.Configuration.Hocon.HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Leaves(
            $"{path}{(path.Length > 0 ? "." : "")}{(item.Key.Contains('.', StringComparison.Ordinal) ? $"\"{item.Key}\"" : item.Key)}",
            item.Value))
        : [path];
}
