using Akka.Configuration;
using Keva.Node.Transport.Associations;

namespace Keva.Node.Membership.Clustering;

/// <summary>
/// The settings of Akka.Cluster. With these settings, Akka does not decide which node founds the Akka cluster or which nodes are down.
/// Those decisions come from Raft's log. Users cannot change these settings.
/// </summary>
internal static class ActorClusterConfiguration
{
    /// <summary>The settings for every node.</summary>
    public static readonly Config Common = ConfigurationFactory.ParseString("""
        akka {
          actor.provider = cluster
          cluster {
            seed-nodes = []
            downing-provider-class = "Akka.Cluster.NoDowning, Akka.Cluster"
            seed-node-timeout = 1s
            retry-unsuccessful-join-after = 1s
          }
        }
        """);

    /// <summary>
    /// The settings for a node that is not embedded in an application. The node serves keys whatever happens to Akka.Cluster, so
    /// Akka.Cluster must never stop the node. When the node shuts down, it notifies the Akka cluster that it is leaving, but does not wait
    /// for an answer.
    /// </summary>
    public static readonly Config WithoutApplication = ConfigurationFactory.ParseString($$"""
        akka {
          actor.serializers {
            json = "{{typeof(NoSerializer).FullName}}, Keva.Node"
            daemon-create = "{{typeof(NoSerializer).FullName}}, Keva.Node"
          }

          # Akka's default dispatcher here would spin for a while before it sleeps.
          remote.use-dispatcher = akka.actor.default-dispatcher
          remote.flush-wait-on-shutdown = 50ms
          cluster {
            use-dispatcher = akka.actor.default-dispatcher
            run-coordinated-shutdown-when-down = off
            log-info = off

            # Raft detects within a second that a node is gone, so Akka may be slow. Each gossip round and each heartbeat wakes an idle node. The
            # heartbeat interval must stay below two thirds of the acceptable pause, or Akka logs a warning for each heartbeat.
            gossip-interval = 2s
            failure-detector { heartbeat-interval = 2s, acceptable-heartbeat-pause = 4s, expected-response-after = 2s }
          }
          coordinated-shutdown.phases {
            cluster-leave.timeout = 20ms
            cluster-exiting.timeout = 20ms
            cluster-exiting-done.timeout = 20ms
            cluster-shutdown.timeout = 20ms
          }
        }
        """);
}
