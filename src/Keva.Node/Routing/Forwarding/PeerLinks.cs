using Akka.Actor;
using Keva.Node.Contracts.Messages;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Routing.Forwarding;

/// <summary>
/// Collects an actor's requests or answers for each node, and passes them on in one batch. This node counts as a peer, too: a replica that
/// is about to move away may still lead its space.
/// </summary>
internal sealed class PeerLinks(NodeId self, IInboundPeers inbound)
{
    private readonly HashSet<NodeId> connected = [self];
    private readonly List<Link> unflushed = [];
    private Dictionary<NodeId, Link> links = [];

    public bool IsConnected(NodeId node) => connected.Contains(node) && (node == self || links.ContainsKey(node));

    /// <summary>How many bytes of this actor's messages wait for the node's connection.</summary>
    public long BacklogOf(NodeId node) => links.GetValueOrDefault(node)?.Backlog.Bytes ?? 0;

    /// <summary>Handles a report about the peers. Returns false for any other message.</summary>
    public bool TryHandle(object report)
    {
        switch (report)
        {
            case PeersChanged message:
                links = message.Actors.ToDictionary(
                    peer => peer.Key,
                    peer => links.TryGetValue(peer.Key, out var link) && link.Actor.Equals(peer.Value) ? link : new Link(peer.Value));
                return true;
            case PeerConnected message:
                connected.Add(message.Peer);
                return true;
            case PeerDisconnected message:
                connected.Remove(message.Peer);
                return true;
            default:
                return false;
        }
    }

    public void Send(NodeId to, GroupId group, RaftMessage message)
    {
        if (to == self)
        {
            inbound.OnMessage(self, group, message);
        }
        else if (links.TryGetValue(to, out var link))
        {
            if (link.Batch.Count == 0)
            {
                unflushed.Add(link);
            }

            link.Backlog.Add(message);
            link.Batch.Add(new SendToPeer(to, group, message));
        }
    }

    public void Flush()
    {
        foreach (var link in unflushed)
        {
            link.Actor.Tell(new EnqueueInOutbox([.. link.Batch], link.Backlog));
            link.Batch.Clear();
        }

        unflushed.Clear();
    }

    private sealed class Link(IActorRef actor)
    {
        public IActorRef Actor => actor;

        public SendBacklog Backlog { get; } = new();

        public List<SendToPeer> Batch { get; } = [];
    }
}
