using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote.Transport;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Links;
using Keva.Node.Transport.Tcp;

namespace Keva.Node.Transport.Associations;

/// <summary>
/// Remembers at which network address each node answered last. Akka.Remote addresses nodes by identity only, so when Akka asks for a
/// connection, this class looks up the network address.
/// </summary>
internal sealed class PeerAddressCache(LinkMonitor links)
{
    private readonly ConcurrentDictionary<string, CachedAddress> entries = new(StringComparer.Ordinal);

    /// <param name="remote">The node that answered.</param>
    /// <param name="address">The network address at which it answered.</param>
    /// <param name="greeting">This node's greeting on that connection.</param>
    public void Record(PeerHello remote, string address, PeerHello greeting) =>
        entries[AkkaAddress.HostOf(remote.Name, remote.Node)] = new CachedAddress(address, greeting);

    /// <exception cref="InvalidAssociationException">The node has not answered yet, or another node answers at its address.</exception>
    public async Task<SocketAssociation> DialAsync(Address node, Func<EstablishedSocket, SocketAssociation> associate)
    {
        if (node.Host is not { } host || !entries.TryGetValue(host, out var entry))
        {
            throw new InvalidAssociationException($"{node.Host} has not been met yet");
        }

        try
        {
            return await links.OpenAsync(entry.Address, PeerLane.Actors, entry.Greeting, AssociateIfExpected, CancellationToken.None);
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            throw new InvalidAssociationException(exception.Message, exception);
        }

        SocketAssociation AssociateIfExpected(EstablishedSocket connection)
        {
            if (AkkaAddress.HostOf(connection.Remote.Name, connection.Remote.Node) == host)
            {
                return associate(connection);
            }

            connection.Dispose();
            throw new InvalidAssociationException($"{host} is not at {entry.Address} any more");
        }
    }

    private sealed record CachedAddress(string Address, PeerHello Greeting);
}
