using Akka.Actor;
using Keva.Node.Consensus;
using Keva.Node.Dispatch;
using Keva.Node.Remoting;
using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Starts both ends of forwarding when they are first needed, so that a cluster without spaces does not pay for them. Tells them which
/// peers are connected.
/// </summary>
internal sealed class ForwardingActors(IActorContext parent, ForwardingSetup setup, InboundPeers inbound)
{
    private readonly SortedDictionary<NodeId, PeerConnected> connected = [];
    private PeersChanged? peers;
    private (IActorRef Forwarder, IActorRef Responder)? actors;

    public IActorRef Forwarder => (actors ?? Start()).Forwarder;

    public IActorRef Responder => (actors ?? Start()).Responder;

    public void OnPeers(PeersChanged message) => Notify(peers = message);

    public void OnConnected(PeerConnected message) => Notify(connected[message.Peer] = message);

    public void OnDisconnected(PeerDisconnected message)
    {
        connected.Remove(message.Peer);
        Notify(message);
    }

    private void Notify(object report)
    {
        actors?.Forwarder.Tell(report);
        actors?.Responder.Tell(report);
    }

    private (IActorRef Forwarder, IActorRef Responder) Start()
    {
        actors = (
            parent.ActorOf(ActorProps.Create(() => new ForwarderActor(setup)), "forwarder"),
            parent.ActorOf(ActorProps.Create(() => new ResponderActor(setup)), "responder"));
        foreach (var report in connected.Values.Prepend<object?>(peers).OfType<object>())
        {
            Notify(report);
        }

        inbound.Route(Responder, Forwarder);
        return actors.Value;
    }
}
