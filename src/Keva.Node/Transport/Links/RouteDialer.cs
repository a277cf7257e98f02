using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Framing;
using Keva.Node.Transport.Tcp;
using Keva.Raft;

namespace Keva.Node.Transport.Links;

/// <summary>The way to a peer.</summary>
/// <param name="Peer">None if the peer is not a member.</param>
/// <param name="Address">The peer's address. A relay never sees it.</param>
/// <param name="Relay">Null for the direct link.</param>
internal sealed record PeerRoute(NodeId Peer, string Address, PeerTarget? Relay = null);

/// <summary>Opens connections, directly or through a relay.</summary>
internal sealed class RouteDialer(PeerNetworkOptions options, PeerTls? tls)
{
    /// <summary>Several packets of full size, even with jumbo frames.</summary>
    public const int ProbeBytes = 32 * 1024;

    private static readonly byte[] ProbeBody = new byte[ProbeBytes];

    /// <exception cref="IOException">There is no connection. The message says why.</exception>
    public async Task<EstablishedSocket> DialAsync(
        PeerRoute route, PeerLane lane, PeerHello own, ConnectionPurpose purpose, CancellationToken closing)
    {
        if (route.Relay is not { } relay)
        {
            return await OutboundHandshake.DialAsync(route.Address, lane, own, purpose, tunnel: null, options, tls, closing);
        }

        try
        {
            var request = new ConnectionPurpose(PurposeKind.Splice, purpose.LaneId, Target: route.Peer);
            var splice = await DialAsync(new PeerRoute(relay.Node, relay.Addresses.PeerAddress), lane, own, request, closing);
            splice.Reader.Dispose();
            return await OutboundHandshake.DialAsync(
                route.Address, lane, own, purpose with { Relay = relay.Node }, splice.Channel, options, tls, closing);
        }
        catch (IOException exception)
        {
            throw new IOException($"no answer through {relay.Name}", exception);
        }
    }

    /// <summary>Whether the route carries a large frame to the peer and back.</summary>
    public async Task<bool> ProbeAsync(PeerRoute route, PeerHello own, CancellationToken closing)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(closing);
        deadline.CancelAfter(options.Settings.HandshakeTimeout);
        try
        {
            using var connection = await DialAsync(route, PeerLane.Bulk, own, new ConnectionPurpose(PurposeKind.Probe), deadline.Token);
            if (connection.Remote.Node != route.Peer)
            {
                return false;
            }

            await using var registration = deadline.Token.Register(connection.Channel.Close);
            using var batch = new FrameBatch();
            batch.Append(connection.Version, FrameType.Probe, ProbeBody);
            await connection.Channel.SendAsync(batch, deadline.Token);
            var echo = await connection.Reader.ReadAsync(connection.Version, ProbeBytes, deadline.Token);
            return echo is { Type: FrameType.Probe, Body.Length: ProbeBytes };
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            return false;
        }
    }

    /// <summary>Returns a new connection for an open lane, once the peer has left the old one; null if there is no connection.</summary>
    public async Task<EstablishedSocket?> RedialAsync(
        PeerRoute route, PeerLane lane, PeerHello own, ulong laneId, CancellationToken closing)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(closing);
        deadline.CancelAfter(options.Settings.HandshakeTimeout);
        EstablishedSocket? connection = null;
        try
        {
            connection = await DialAsync(route, lane, own, new ConnectionPurpose(PurposeKind.MovedLane, laneId), deadline.Token);
            if (connection.Remote.Node == route.Peer)
            {
                // A peer that has forgotten the lane closes the connection instead. Moving there ends the lane, as it should.
                await connection.Reader.PeekAsync(deadline.Token);
                return connection;
            }
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            // The lane stays on its old connection.
        }

        connection?.Dispose();
        return null;
    }
}
