using System.Collections.Concurrent;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Framing;
using Keva.Node.Transport.Tcp;
using Keva.Raft;

namespace Keva.Node.Transport.Links;

/// <summary>Serves each connection that another node has opened, according to its purpose, and acknowledges what arrives.</summary>
internal sealed class InboundLinks(
    TransportSettings settings, IReadOnlyDictionary<PeerLane, AssociationLane> lanes, LinkMonitor links, Relay relay)
{
    private readonly ConcurrentDictionary<LaneKey, SocketAssociation> movable = new();
    private long ticks;

    /// <summary>Takes over the connection until it ends. Returns the reason if the other side has broken a rule.</summary>
    /// <param name="onAssociated">Gets the association of a new lane.</param>
    public async Task<string?> ServeAsync(EstablishedSocket connection, PeerLane lane, Action<SocketAssociation> onAssociated)
    {
        var purpose = connection.Purpose;
        if (purpose.Kind is PurposeKind.Probe or PurposeKind.Splice)
        {
            using (connection)
            {
                return await (purpose.Kind == PurposeKind.Probe ? EchoAsync(connection) : relay.SpliceAsync(connection));
            }
        }

        links.OnPeerUses(connection.Remote.Node, purpose.Relay);
        var key = new LaneKey(connection.Remote.Node, connection.Remote.Name, lane, purpose.LaneId);
        if (purpose.Kind == PurposeKind.MovedLane)
        {
            if (!movable.TryGetValue(key, out var open) || !await open.MoveAsync(() => Task.FromResult<EstablishedSocket?>(connection)))
            {
                connection.Dispose();
            }

            await connection.Disposed;
            return null;
        }

        var association = await lanes[lane].AcceptAsync(connection);
        try
        {
            movable[key] = association;
            onAssociated(association);
            var end = await association.Ended;
            return end.IsMalformed ? end.Reason : null;
        }
        finally
        {
            movable.TryRemove(KeyValuePair.Create(key, association));
        }
    }

    public void Tick()
    {
        if (++ticks % RoutePolicy.AcknowledgementTicks != 0)
        {
            return;
        }

        foreach (var (_, association) in movable)
        {
            // In a turn, this thread sends the acknowledgement itself. That neither wakes the thread pool nor waits for it.
            using (Turns.BeginTurn())
            {
                association.AcknowledgeProgress();
            }
        }
    }

    private async Task<string?> EchoAsync(EstablishedSocket connection)
    {
        using var deadline = new CancellationTokenSource(settings.HandshakeTimeout);
        await using var registration = deadline.Token.Register(connection.Channel.Close);
        var frame = await connection.Reader.ReadAsync(connection.Version, RouteDialer.ProbeBytes, deadline.Token);
        if (frame.Type == FrameType.Probe)
        {
            using var batch = new FrameBatch();
            batch.Append(connection.Version, FrameType.Probe, frame.Body);
            await connection.Channel.SendAsync(batch, deadline.Token);

            // The prober closes first. A reset from this side could overtake the echo.
            await connection.Reader.PeekAsync(deadline.Token);
        }

        return null;
    }

    private sealed record LaneKey(NodeId Node, string Name, PeerLane Lane, ulong Id);
}
