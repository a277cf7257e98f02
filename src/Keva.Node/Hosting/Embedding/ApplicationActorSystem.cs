using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Hosting;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Hosting.Settings;
using Keva.Node.Membership.Clustering;
using Keva.Node.Transport.Associations;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Node.Hosting.Embedding;

/// <summary>
/// An application's actor system in which a node will run. This object is stored in the actor system's setup, so that <see cref="Find"/>
/// can get the <see cref="NodeFoundation"/> from there.
/// </summary>
/// <param name="foundation">What the node needs before its actor system exists.</param>
internal sealed class ApplicationActorSystem(NodeFoundation foundation) : Setup
{
    private const int MinThreads = 16;

    // Actors of the application may block their threads. Keva's actors must not depend on those threads, so Keva's actors run on their own
    // dispatcher.
    private static readonly Config Hocon = ConfigurationFactory.ParseString("""
        akka {
          scheduler.implementation = "Keva.Node.Dispatch.SleepingScheduler, Keva.Node"
          remote.use-dispatcher = akka.actor.keva-dispatcher
          cluster.use-dispatcher = akka.actor.keva-dispatcher
          actor {
            keva-dispatcher { type = "Keva.Node.Dispatch.TurnDispatcherConfigurator, Keva.Node" }
            keva-mailbox { mailbox-type = "Keva.Node.Dispatch.TurnMailbox, Keva.Node" }
            deployment {
              /keva { dispatcher = akka.actor.keva-dispatcher, mailbox = akka.actor.keva-mailbox }
              "/keva/**" { dispatcher = akka.actor.keva-dispatcher, mailbox = akka.actor.keva-mailbox }
            }
          }
        }
        """);

    public NodeFoundation Foundation => foundation;

    /// <summary>Whether a node has been created for this actor system.</summary>
    private bool HasNode { get; set; }

    /// <summary>Configures the builder's actor system so that a node can run in it.</summary>
    public static AkkaConfigurationBuilder Configure(AkkaConfigurationBuilder akka, NodeSettings settings)
    {
        // A node may need ten election timeouts to notice that it is cut off from the others.
        if (settings.Raft.ElectionTimeout * 10 > settings.Clustering.DownAfter)
        {
            throw new KevaConfigurationException(
                $"cluster.down-after ({DurationFormat.Render(settings.Clustering.DownAfter)}) must be at least ten times "
                + $"raft.election-timeout ({DurationFormat.Render(settings.Raft.ElectionTimeout)}) in an application.");
        }

        // Raise the thread pool's minimum size, so that the application is less likely to block all threads and delay the heartbeats. Above
        // its minimum size, the pool adds only two threads a second.
        ThreadPool.GetMinThreads(out var workers, out var completions);
        ThreadPool.SetMinThreads(Math.Max(workers, MinThreads), completions);
        var foundation = NodeFoundation.Open(settings);
        var setup = new ApplicationActorSystem(foundation);
        return akka
            .AddHocon(Hocon, HoconAddMode.Prepend)
            .AddHocon(ActorClusterConfiguration.Common, HoconAddMode.Prepend)
            .AddHocon(RemotingConfiguration.Hocon, HoconAddMode.Prepend)
            .AddHocon(foundation.Journal.ConfigurationFor(foundation.Directory), HoconAddMode.Prepend)
            .AddHocon(StopTimeOf(settings), HoconAddMode.Prepend)
            .AddSetup(foundation.Network.Setup)
            .AddSetup(setup)
            .AddStartup((_, _) =>
            {
                if (!setup.HasNode)
                {
                    throw new KevaConfigurationException(
                        "WithKeva prepares the actor system for a node, but nothing starts the node: "
                        + "add services.AddKeva with the same options.");
                }
            });
    }

    /// <summary>
    /// Returns the actor system in this container, together with its <see cref="NodeFoundation"/>. Null if the container has no actor
    /// system, or one that was configured without a node.
    /// </summary>
    /// <exception cref="KevaConfigurationException">The application's configuration is incompatible with a Keva node.</exception>
    public static (ActorSystem System, NodeFoundation Foundation)? Find(IServiceProvider services)
    {
        if (services.GetService<ActorSystem>() is not { } system
            || system.Settings.Setup.Get<ApplicationActorSystem>() is not { HasValue: true, Value: var setup })
        {
            return null;
        }

        setup.HasNode = true;

        var cluster = Cluster.Get(system);
        if (!AkkaAddress.TryReadNode(cluster.SelfAddress, out _))
        {
            throw new KevaConfigurationException("WithKeva sets up the remoting of the actor system itself: remove WithRemoting.");
        }

        return cluster.DowningProvider is NoDowning
            ? (system, setup.Foundation)
            : throw new KevaConfigurationException(
                "With WithKeva, the store decides which nodes are down: remove the split brain resolver.");
    }

    private static Config StopTimeOf(NodeSettings settings)
    {
        var milliseconds = ActorSystemConfiguration.StopTimeOf(settings).TotalMilliseconds;
        return ConfigurationFactory.ParseString(
            FormattableString.Invariant($"akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout = {milliseconds}ms"));
    }
}
