using Akka.Actor;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Hosting.Settings;
using Keva.Node.Routing.Forwarding;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Spaces;
using Keva.Tests.Node.Group.Requests;

namespace Keva.Tests.Node.Routing.Forwarding;

/// <summary>The space <c>s/</c> on the nodes 2, 3 and 4, as node 1 sees it.</summary>
internal static class RemoteSpace
{
    public static readonly GroupId Group = new(1);

    public static ForwardingSetup Setup(TimeSpan requestTimeout, TimeSpan leaderWait, TimeProvider clock, ulong session = 1) => new(
        new NodeId(1),
        TestGatewayOptions.Of(requestTimeout, leaderWait, maxQueuedBytes: 1 << 20, session),
        TimeSpan.FromMilliseconds(500),
        SettingsLoader.Load(new StartOptions()).Settings!.Transport,
        Inbound: null!,
        clock)
    {
        OnWriteOverdue = () => { },
    };

    /// <summary>Starts node 1's forwarder.</summary>
    public static IActorRef Start(ActorSystem system, ForwardingSetup setup)
    {
        var configuration = ClusterConfigurationCodec.Encode(ClusterConfiguration.OfVoters(Enumerable.Range(2, 3).Select(MemberOf)));
        var forwarder = system.ActorOf(ActorProps.Create(() => new ForwarderActor(setup)));
        forwarder.Tell(new SpaceChanged(new Space("s/"u8.ToArray(), Group.Value, default, configuration, configuration), new NodeId(2)));
        return forwarder;
    }

    /// <summary>Tells the actor that these nodes are connected.</summary>
    /// <param name="send">Gets all messages for the nodes.</param>
    public static void Connect(IActorRef actor, Action<SendToPeer> send, IEnumerable<NodeId> nodes)
    {
        IActorRef network = new ReplyRef(
            ((IInternalActorRef)actor).Provider, batch => ((EnqueueInOutbox)batch).Messages.ToList().ForEach(send));
        var connected = nodes.Order().ToArray();
        actor.Tell(new PeersChanged(connected.ToDictionary(id => id, _ => network), new Dictionary<NodeId, MemberAddresses>()));
        foreach (var node in connected)
        {
            actor.Tell(new PeerConnected(node, "1.0", 6));
        }
    }

    private static RaftMember MemberOf(int number) => new(new NodeId((ulong)number), $"host{number}", $"host{number}:1", $"host{number}:2");
}
