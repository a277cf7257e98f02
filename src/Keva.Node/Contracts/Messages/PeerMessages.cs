using Keva.Raft;
using Keva.Raft.Messages;

namespace Keva.Node.Contracts.Messages;

/// <summary>
/// Send this message to the peer. If the peer is not connected, the message is dropped, just as a network may drop it. The message is also
/// dropped if a node other than <paramref name="To"/> answers at the peer's address. That other node may be the same server, restarted with
/// a new id after losing its data. Such a server would not remember the votes and acknowledgements on which the message relies.
/// </summary>
internal sealed record SendToPeer(NodeId To, GroupId Group, RaftMessage Message);

/// <summary>
/// Sent to the membership actor: from now on, report to the sender which nodes exist and which are connected, by sending it
/// <see cref="PeersChanged"/>, <see cref="PeerConnected"/> and <see cref="PeerDisconnected"/>.
/// </summary>
internal sealed record WatchPeers
{
    public static readonly WatchPeers Instance = new();
}

/// <summary>Another node has sent a <see cref="ClientRequest"/>.</summary>
internal sealed record RequestReceived(NodeId From, GroupId Group, ClientRequest Request);

/// <summary>Another node has sent a <see cref="ClientAnswer"/>.</summary>
internal sealed record AnswerReceived(NodeId From, GroupId Group, ClientAnswer Answer);

/// <summary>
/// The <see cref="PeerHello"/> of this node has changed. Open all connections again, with the new handshake.
/// </summary>
internal sealed record GreetingChanged(PeerHello Greeting);

/// <summary>
/// The id of the node that must answer at the peer's address. If a different node answers, the connection is closed. If the id is
/// <see cref="NodeId.None"/>, any node is accepted.
/// </summary>
internal sealed record PeerExpected(NodeId Node);

/// <summary>
/// The peer has connected to this node, so this node can probably connect to the peer. Connect at once instead of waiting for the next
/// retry.
/// </summary>
internal sealed record PeerSeen
{
    public static readonly PeerSeen Instance = new();
}

/// <summary>
/// Sent to the membership actor: the peer at this address has completed the handshake on both Raft connections
/// (see <see cref="PeerLane"/>).
/// </summary>
internal sealed record PeerUp(string Address, PeerHello Remote);

/// <summary>Sent to the membership actor: a peer was connected, and one of the connections to it has now ended.</summary>
/// <param name="Wanted">Whether this node closed the connection itself, to open it again.</param>
internal sealed record PeerDown(string Address, PeerHello Remote, string Reason, bool Wanted);

/// <summary>Sent to the membership actor: the peer cannot be reached, or refuses to talk.</summary>
internal sealed record PeerUnreachable(string Address, string Reason);
