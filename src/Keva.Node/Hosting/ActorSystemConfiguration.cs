using System.Globalization;
using Akka.Configuration;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Stops;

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
        akka.coordinated-shutdown.phases.before-service-unbind.timeout = {StopTimeOf(settings).TotalMilliseconds}ms
        {settings.Akka.Hocon}
        """));

    /// <summary>How long Akka's shutdown waits for the node. Any node may have to leave its cluster first, after Cluster.Leave.</summary>
    public static TimeSpan StopTimeOf(NodeSettings settings) => Departure.TimeLimitFor(settings.Actors) + settings.Actors.ShutdownTimeout;
}
