using System.Diagnostics;
using Akka.Actor;
using Keva.Node.Consensus;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Group;
using Keva.Node.Remoting;
using Keva.Node.Spaces;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store;

namespace Keva.Tests.Spaces;

/// <summary>A node that has no replica of the space <c>s/</c>.</summary>
internal static class RemoteSpace
{
    /// <summary>Starts the actor that asks the members of the space: nodes 2, 3 and 4.</summary>
    public static IActorRef Start(ActorSystem system, TimeSpan requestTimeout, ulong session = 1)
    {
        var configuration = ClusterConfigurationCodec.Encode(ClusterConfiguration.OfVoters(Enumerable.Range(2, 3).Select(MemberOf)));
        var changed = new SpaceChanged(new Space("s/"u8.ToArray(), 1, default, configuration, configuration), new NodeId(2));
        var self = new ClusterIdentity(
            "keva", new ClusterId(1), new NodeId(1), "host1", "1.0", new MemberAddresses("host1:1", "host1:2"), IsJoiner: false);
        var options = new GatewayOptions(requestTimeout, LeaderWait: TimeSpan.FromMilliseconds(300), MaxQueuedBytes: 1 << 20, session);
        var groups = new GroupSetup(null!, null!, 0, null!, null!, TimeProvider.System, null!);
        var setup = new SpaceReplicaSetup(self, groups, null!, null!, options, null!, null!, null!, null!, null!, null!, null!);
        return system.ActorOf(ActorProps.Of(() => new RemoteSpaceActor(setup, changed)));
    }

    /// <summary>Tells the actor that these members are connected.</summary>
    /// <param name="space">The actor.</param>
    /// <param name="network">Gets all messages for the members.</param>
    /// <param name="members">The members.</param>
    public static void Connect(IActorRef space, IActorRef network, IEnumerable<NodeId> members)
    {
        var connected = members.Order().ToArray();
        space.Tell(new PeersChanged(connected.ToDictionary(id => id, _ => network), new Dictionary<NodeId, MemberAddresses>()));
        foreach (var member in connected)
        {
            space.Tell(new PeerConnected(member, "1.0", 6));
        }
    }

    private static RaftMember MemberOf(int number) => new(new NodeId((ulong)number), $"host{number}", $"host{number}:1", $"host{number}:2");
}
