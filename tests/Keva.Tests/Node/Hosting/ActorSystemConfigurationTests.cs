using Akka.Configuration;
using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Keva.Tests.Node.Configuration;

namespace Keva.Tests.Node.Hosting;

/// <summary>A user's Akka settings reach Akka unchanged.</summary>
public sealed class ActorSystemConfigurationTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Akka_settings_support_HOCON_lists_and_quoted_keys_and_substitutions()
    {
        var file = directory.Write("mine.conf", """
            akka {
              stdout-loglevel = INFO
              loglevel = ${akka.stdout-loglevel}
              extensions = ["One, Mine", "Two, Mine"]
              actor.serialization-bindings { "System.Object" = json }
              actor.deployment { /worker { router = round-robin-pool, nr-of-instances = 5 } }
            }
            akka.extensions += "C:\\three"
            """);

        var config = Load(new StartOptions { Hocon = [file] });

        Assert.Equal("INFO", config.GetString("akka.loglevel"));
        Assert.Equal(["One, Mine", "Two, Mine", "C:\\three"], config.GetStringList("akka.extensions"));
        Assert.Equal(
            "json",
            config.GetConfig("akka.actor.serialization-bindings")
                .AsEnumerable()
                .Single(binding => binding.Key == "System.Object").Value
                .GetString());
        Assert.Equal(5, config.GetConfig("akka.actor.deployment").GetInt("/worker.nr-of-instances"));
    }

    [Fact]
    public void Command_line_settings_override_the_Akka_defaults()
    {
        Assert.Equal("WARNING", Load(new StartOptions()).GetString("akka.loglevel"));

        var config = Load(new StartOptions { Set = ["akka.loglevel=DEBUG", "actors.throughput=7", "actors.shutdown-timeout=3s"] });

        Assert.Equal("DEBUG", config.GetString("akka.loglevel"));
        Assert.Equal(7, config.GetInt("akka.actor.default-dispatcher.throughput"));
        Assert.Equal(TimeSpan.FromSeconds(9), config.GetTimeSpan("akka.coordinated-shutdown.phases.before-service-unbind.timeout"));
    }

    // While it stops, Akka sends unwritten lines to this logger, whatever their level.
    [Theory]
    [InlineData("akka.loglevel=WARNING", false)]
    [InlineData("akka.loglevel=DEBUG", false)]
    [InlineData("akka.stdout-loglevel=INFO", true)]
    public void Akka_can_print_to_the_standard_output_only_if_the_user_asks_for_it(string setting, bool canPrint)
    {
        var settings = SettingsLoader.Load(new StartOptions { Set = [setting] }).Settings!;

        var akka = new Akka.Actor.Settings(system: null, StandaloneActorSystem.CreateConfiguration(settings, Config.Empty));

        Assert.Equal(canPrint, akka.StdoutLogger is Akka.Event.StandardOutLogger);
    }

    private static Config Load(StartOptions options)
    {
        var loaded = SettingsLoader.Load(options);
        Assert.Empty(loaded.Problems);
        return ActorSystemConfiguration.Create(loaded.Settings!).WithFallback(ConfigurationFactory.Default());
    }
}
