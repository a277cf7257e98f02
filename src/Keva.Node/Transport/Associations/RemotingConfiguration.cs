using Akka.Configuration;

namespace Keva.Node.Transport.Associations;

/// <summary>Makes Akka.Remote use the <see cref="AssociationLane"/>s of a node. Users cannot change these settings.</summary>
internal static class RemotingConfiguration
{
    public static readonly Config Hocon = ConfigurationFactory.ParseString($$"""
        akka {
          actor {
            serializers.keva = "{{NameOf<PeerMessageSerializer>()}}"
            serialization-bindings {
              "{{NameOf<OutgoingBundle>()}}" = keva
              "{{NameOf<FirstPeerMessage>()}}" = keva
            }
          }
          remote {
            # Akka.Cluster and the actors of an application use the first transport.
            enabled-transports = [akka.remote.keva-tcp, akka.remote.keva-raft, akka.remote.keva-bulk]
            use-passive-connections = off

            # The node itself logs connections, in fewer words.
            log-remote-lifecycle-events = off

            # After a connection has ended, Akka drops messages to the node for this time. Nodes reconnect within milliseconds.
            retry-gate-closed-for = 50ms

            # By default, Akka refuses a node after two days of silence, until that node restarts. But a network may be broken for longer, and
            # Raft's log decides who is a member. Akka has no value for "never", so this is a hundred years, which its timers can still count.
            quarantine-after-silence = 36500d

            # Each association checks twice in this time whether it has something to acknowledge. The default wakes a node 40 times a second.
            system-message-ack-piggyback-timeout = 4s
            resend-interval = 8s
            keva-tcp { transport-class = "{{NameOf<LaneTransport>()}}", applied-adapters = [], scheme = tcp }
            keva-raft { transport-class = "{{NameOf<LaneTransport>()}}", applied-adapters = [], scheme = raft }
            keva-bulk { transport-class = "{{NameOf<LaneTransport>()}}", applied-adapters = [], scheme = bulk }
          }
        }
        """);

    private static string NameOf<T>() => $"{typeof(T).FullName}, {typeof(T).Assembly.GetName().Name}";
}
