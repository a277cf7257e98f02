using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Remote.Transport;
using Keva.Node.Base.Network;
using Keva.Node.Platform.Remoting.Tcp;
using Keva.Node.Remoting;

namespace Keva.Node.Platform.Remoting.Associations;

/// <summary>
/// Remembers at which network address each node answered last. Akka.Remote addresses nodes by identity only, so when Akka asks for a
/// connection, this class looks up the network address.
/// </summary>
internal sealed class NodePlaces(PeerNetworkOptions options, PeerTls? tls)
{
    private readonly ConcurrentDictionary<string, Place> places = new(StringComparer.Ordinal);

    /// <param name="remote">The node that answered.</param>
    /// <param name="address">The network address at which it answered.</param>
    /// <param name="greeting">This node's greeting on that connection.</param>
    public void Note(PeerHello remote, string address, PeerHello greeting) =>
        places[AkkaAddress.HostOf(remote.Name, remote.Node)] = new Place(address, greeting);

    /// <exception cref="InvalidAssociationException">The node has not answered yet, or another node answers at its address.</exception>
    public async Task<GreetedSocket> DialAsync(Address node, PeerLane lane)
    {
        if (node.Host is not { } host || !places.TryGetValue(host, out var place))
        {
            throw new InvalidAssociationException($"{node.Host} has not been met yet");
        }

        GreetedSocket connection;
        try
        {
            connection = await Introduction.DialAsync(place.Address, lane, place.Greeting, options, tls, CancellationToken.None);
        }
        catch (Exception exception) when (ConnectionErrors.Include(exception))
        {
            throw new InvalidAssociationException(exception.Message, exception);
        }

        if (AkkaAddress.HostOf(connection.Remote.Name, connection.Remote.Node) == host)
        {
            return connection;
        }

        connection.Dispose();
        throw new InvalidAssociationException($"{host} is not at {place.Address} any more");
    }

    private sealed record Place(string Address, PeerHello Greeting);
}
