using System.Globalization;
using Akka.Configuration;
using Keva.Node.Configuration;

namespace Keva.Node.Hosting;

/// <summary>
/// Creates the configuration of a node's actor system: first the Akka settings that are derived from Keva's own settings, then the user's
/// settings under <c>akka</c>, which take precedence.
/// </summary>
internal static class ActorSystemConfiguration
{
    public static Config Create(NodeSettings settings) => ConfigurationFactory.ParseString(string.Create(
        CultureInfo.InvariantCulture,
        $"""
        akka.actor.default-dispatcher.throughput = {settings.Actors.Throughput}
        akka.coordinated-shutdown.phases.before-service-unbind.timeout = {settings.Actors.ShutdownTimeout.TotalMilliseconds}ms
        {settings.Akka.Hocon}
        """));
}
