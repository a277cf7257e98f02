using Keva.Node.Contracts;
using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Transport;

/// <summary>
/// A node's access to the network between nodes. A connection carries messages in one direction only, from the node that opened it to the
/// node that accepted it. Only handshakes go both ways. Messages on a connection arrive in order and at most once; some may get lost. No
/// method blocks, except that <see cref="Listen"/> may block to resolve a host name. Callbacks run on threads that the implementation
/// chooses. Callbacks must not block and must not throw.
/// </summary>
internal interface IPeerNetwork : IAsyncDisposable
{
    /// <summary>
    /// Binds the address and accepts connections until disposed. Call this only once. If the host is a name, the node listens on all of the
    /// name's addresses that belong to this machine. <c>localhost</c> stands for 127.0.0.1 and, if the machine has IPv6, ::1.
    /// </summary>
    /// <exception cref="IOException">The address cannot be bound. The message names the address and the reason.</exception>
    void Listen(string host, int port, IInboundPeers inbound);

    /// <summary>Tries to connect once. Reports both success and failure to <paramref name="events"/>.</summary>
    IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events);
}

/// <summary>Receives what arrives on connections that other nodes opened.</summary>
internal interface IInboundPeers
{
    /// <summary>
    /// Decides whether to accept a peer that has just sent its greeting. To accept, returns null and sets <paramref name="answer"/> to
    /// this node's greeting. To refuse, returns the reason, in words that the peer's operator understands.
    /// </summary>
    string? Accept(PeerHello remote, out PeerHello answer);

    /// <param name="from">The node that opened the connection.</param>
    /// <param name="group">The Raft group to which the message belongs.</param>
    /// <param name="message">The message. Its payloads stay valid after this call returns.</param>
    void OnMessage(NodeId from, GroupId group, RaftMessage message);

    /// <summary>This node refused a peer, or closed a connection because of unreadable input.</summary>
    void OnRejected(string remoteEndPoint, string reason);
}

/// <summary>One outgoing connection.</summary>
internal interface IPeerConnection
{
    /// <summary>
    /// Queues a message. Returns false, and sends nothing, if the connection is not open or has too many unsent bytes, or if the peer's
    /// release cannot read the message. Even if this returns true, the message may get lost, because the connection may break. Can be
    /// called from any thread.
    /// </summary>
    bool TrySend(GroupId group, RaftMessage message);

    /// <summary>Drops all unsent messages and closes the connection. <see cref="IPeerConnectionEvents.OnClosed"/> follows.</summary>
    void Close();
}

/// <summary>
/// The events of a connection. The first is <see cref="OnConnected"/> or <see cref="OnClosed"/>. After <see cref="OnConnected"/>,
/// <see cref="OnClosed"/> comes once.
/// </summary>
internal interface IPeerConnectionEvents
{
    /// <summary>
    /// The peer has accepted the connection, and messages can be sent. The receiver of this event must check whether
    /// <paramref name="remote"/> is the peer that it expected.
    /// </summary>
    void OnConnected(PeerHello remote);

    /// <param name="reason">What failed, or who closed the connection and why. For people to read.</param>
    void OnClosed(string reason);
}
