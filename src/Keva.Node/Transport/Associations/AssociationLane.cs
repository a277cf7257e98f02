using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote.Transport;
using Keva.Node.Contracts;
using Keva.Node.Transport.Tcp;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// A lane: the connections to other nodes that carry one kind of traffic (see <see cref="PeerLane"/>). To Akka.Remote, each lane is a
/// transport with associations of its own. Keva itself opens the connections and exchanges handshakes, because a node must know the id of
/// the node at the other end before it can address messages to that node. Keva then passes the connection to <see cref="Offer"/>, and Akka
/// takes it from there. The lane that carries ordinary Akka actor messages is an exception. On that lane, Keva opens a connection only when
/// Akka asks for one.
/// </summary>
/// <param name="scheme">The scheme of addresses on this lane.</param>
/// <param name="ownHost">This node's host name in such addresses.</param>
/// <param name="maxPayloadBytes">The largest payload.</param>
/// <param name="traffic">Counts the traffic on this lane.</param>
/// <param name="dial">
/// Connects to a node when Akka asks for a connection; null if the lane gets its connections through <see cref="Offer"/>.
/// </param>
internal sealed class AssociationLane(
    string scheme,
    string ownHost,
    int maxPayloadBytes,
    PeerTraffic traffic,
    Func<Address, Func<EstablishedSocket, SocketAssociation>, Task<SocketAssociation>>? dial = null)
{
    private readonly ConcurrentDictionary<string, SocketAssociation> offered = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, SocketAssociation> taken = new(StringComparer.Ordinal);

    public string Scheme => scheme;

    public int MaxPayloadBytes => maxPayloadBytes;

    /// <summary>Gets the attachments that arrive; null if the lane takes none.</summary>
    public Attachments? Attachments { get; init; }

    /// <summary>This node's address on the lane.</summary>
    public Address LocalAddress { get; } = AkkaAddress.Create(scheme, ownHost);

    /// <summary>Receives the connections that other nodes open. Akka sets it when it has started.</summary>
    public TaskCompletionSource<IAssociationEventListener> Listener { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Another node's address on the lane, in the form that Akka's actor paths use.</summary>
    public Address AddressOf(PeerHello remote) => AkkaAddress.Create($"akka.{scheme}", AkkaAddress.HostOf(remote.Name, remote.Node));

    /// <summary>
    /// Stores a connection that this node has opened. Akka takes the connection when it first has something to send to the other node.
    /// </summary>
    public SocketAssociation Offer(EstablishedSocket connection)
    {
        // However this connection ends, report the end to Akka as a shutdown. After any other kind of end, Akka remembers the other node's
        // actor system. If that node then restarts and connects, Akka stops the actor that writes to the node, and drops that actor's
        // unsent messages. Akka needs to remember the actor system only to resend system messages, and connections passed to Offer never
        // carry system messages.
        var association = Associate(connection, DisassociateInfo.Shutdown);
        var host = association.RemoteAddress.Host!;
        if (offered.TryRemove(host, out var older))
        {
            older.Close("replaced by a new connection");
        }

        offered[host] = association;
        return association;
    }

    /// <summary>Returns a connection to the given node.</summary>
    /// <exception cref="InvalidAssociationException">There is no connection.</exception>
    public async Task<SocketAssociation> TakeAsync(Address remote)
    {
        if (dial is not null)
        {
            return await dial(remote, connection => Associate(connection));
        }

        var host = remote.Host ?? "";
        if (offered.TryRemove(host, out var association))
        {
            taken[host] = association;
            return association;
        }

        // Akka asks for a connection only if it has none. So if Akka has taken a connection to this host before, Akka must have lost that
        // connection. This happens if the other node restarts while Akka connects to it: Akka then stops the actor that was to receive the
        // connection, so no actor owns the connection. Close the lost connection, which makes this node connect again.
        if (taken.TryRemove(host, out var lost))
        {
            lost.Release();
        }

        throw new InvalidAssociationException($"there is no connection to {remote.Host} at present");
    }

    /// <summary>Gives Akka a connection that another node has opened.</summary>
    public async Task<SocketAssociation> AcceptAsync(EstablishedSocket connection)
    {
        var association = Associate(connection);
        (await Listener.Task).Notify(new InboundAssociation(association));
        return association;
    }

    private SocketAssociation Associate(EstablishedSocket connection, DisassociateInfo endInfo = DisassociateInfo.Unknown)
    {
        var remote = connection.Remote;
        var address = AkkaAddress.Create(scheme, AkkaAddress.HostOf(remote.Name, remote.Node));
        return new SocketAssociation(connection, traffic.Of(remote.Name), maxPayloadBytes, LocalAddress, address, endInfo)
        {
            Attachments = Attachments,
        };
    }
}
