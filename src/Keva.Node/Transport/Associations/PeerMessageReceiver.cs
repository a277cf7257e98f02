using Akka.Actor;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// Receives the messages for this node. It is not an actor, because an actor would add one more pass through a mailbox to each message.
/// </summary>
internal sealed class PeerMessageReceiver : CacheableActorRef
{
    private const string Name = "keva";

    private readonly IInboundPeers inbound;
    private readonly Attachments attachments;

    private PeerMessageReceiver(ActorSystem system, ActorPath path, IInboundPeers inbound, Attachments attachments)
        : base(system, path)
    {
        this.inbound = inbound;
        this.attachments = attachments;
    }

    /// <summary>From now on, messages that arrive in the actor system go to <paramref name="inbound"/>.</summary>
    public static void Register(ActorSystem system, IInboundPeers inbound, Attachments attachments)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        var receiver = new PeerMessageReceiver(system, provider.TempPath().Parent / Name, inbound, attachments);
        provider.RegisterTempActor(receiver, receiver.Path);
    }

    /// <summary>Returns a reference to the message receiver on the node with this address.</summary>
    public static IActorRef Resolve(ActorSystem system, Address node) =>
        ((ExtendedActorSystem)system).Provider.ResolveActorRef(new RootActorPath(node) / "temp" / Name);

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is IncomingPeerMessage incoming)
        {
            Deliver(incoming);
        }
        else if (message is List<IncomingPeerMessage> bundle)
        {
            bundle.ForEach(Deliver);
        }
        else if (message is AttachedMessage attached && attached.Read(attachments) is { } whole)
        {
            Deliver(whole);
        }
    }

    private void Deliver(IncomingPeerMessage incoming)
    {
        if (incoming.Message is { } raftMessage)
        {
            inbound.OnMessage(incoming.From, incoming.Group, raftMessage);
        }
        else
        {
            inbound.OnRejected(incoming.From.ToString(), incoming.Problem);
        }
    }
}
