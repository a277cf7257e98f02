using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Embedding;

// The class is in Akka's namespace, so that code that builds an actor system needs no extra "using" directive.
namespace Akka.Hosting;

/// <summary>Puts a Keva node into an application's own actor system.</summary>
public static class KevaAkkaHostingExtensions
{
    /// <summary>
    /// Runs a node in this actor system. The actor systems of all such nodes form one Akka cluster. The Akka cluster needs no seed nodes,
    /// and Raft decides which nodes are down. Also call <c>services.AddKeva</c> with the same options: it starts the node, and registers
    /// the node's services.
    /// </summary>
    /// <exception cref="KevaConfigurationException">The options are invalid.</exception>
    /// <exception cref="IOException">The working directory cannot be used.</exception>
    public static AkkaConfigurationBuilder WithKeva(this AkkaConfigurationBuilder builder, StartOptions options) =>
        ApplicationActorSystem.Configure(builder, EmbeddedSettings.Load(options));
}
