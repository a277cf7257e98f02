using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Keva.Node.Dispatch;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Clustering;
using Keva.Node.Transport.Associations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>
/// The actor system of a node, in a service container of its own. It cannot be in the host's container, for two reasons. It can be created
/// only after the node's identity has been read from the working directory, and the host may already have another actor system.
/// </summary>
internal sealed class StandaloneActorSystem : IAsyncDisposable
{
    // While the actor system stops, Akka's loggers are gone, and Akka would print each closing connection with a stack trace.
    private static readonly Config Quiet = ConfigurationFactory.ParseString("""
        akka.stdout-loglevel = OFF
        akka.stdout-logger-class = "Keva.Node.Dispatch.SilentLogger, Keva.Node"
        """);

    private readonly ServiceProvider services;

    private StandaloneActorSystem(ServiceProvider services)
    {
        this.services = services;
        Actors = services.GetRequiredService<ActorSystem>();
    }

    public ActorSystem Actors { get; }

    /// <param name="settings">The node's settings.</param>
    /// <param name="remoting">Connects the actor system's transports to the network.</param>
    /// <param name="journal">The configuration for a journal of Akka.Persistence; may be empty.</param>
    /// <param name="loggers">Creates the loggers of the actor system.</param>
    public static StandaloneActorSystem Start(NodeSettings settings, RemotingSetup remoting, Config journal, ILoggerFactory loggers)
    {
        var container = new ServiceCollection();
        container.AddSingleton(loggers);
        container.AddAkka("keva", akka => akka
            .AddHocon(CreateConfiguration(settings, journal), HoconAddMode.Prepend)
            .AddSetup(remoting)
            .ConfigureLoggers(logging =>
            {
                logging.ClearLoggers();
                logging.AddLogger<ActorSystemLogger>();
            }));
        return new StandaloneActorSystem(container.BuildServiceProvider());
    }

    /// <summary>Creates the configuration of the actor system. Settings that Keva needs take precedence over those of users.</summary>
    internal static Config CreateConfiguration(NodeSettings settings, Config journal) => journal
        .WithFallback(RemotingConfiguration.Hocon)
        .WithFallback(ActorClusterConfiguration.Common)
        .WithFallback(ActorClusterConfiguration.WithoutApplication)
        .WithFallback(ActorSystemConfiguration.Create(settings))
        .WithFallback(settings.Akka.Given.Any(given => given.Path == "akka.stdout-loglevel") ? Config.Empty : Quiet);

    public async ValueTask DisposeAsync()
    {
        await Actors.Terminate();
        await services.DisposeAsync();
    }
}
