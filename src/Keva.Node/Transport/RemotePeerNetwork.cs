using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Keva.Node.Contracts;
using Keva.Node.Dispatch;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Links;
using Keva.Node.Transport.Tcp;
using Keva.Raft;

namespace Keva.Node.Transport;

/// <summary>
/// The network between nodes. Nodes talk through Akka.Remote. This class opens the connections and exchanges handshakes, as
/// docs/development/PROTOCOL.md describes. Without TLS, peers are not authenticated and nothing is encrypted. In that case, the operator
/// must make sure that only nodes can reach the port.
/// </summary>
internal sealed class RemotePeerNetwork : IPeerNetwork
{
    // The maximum number of bytes that Akka adds to a message: paths, a manifest, lengths.
    private const int EnvelopeBytes = 4096;

    // The maximum size of a message between actor systems. Applications usually send much less. The limit keeps a message from exhausting a
    // node's memory.
    private const int MaxActorMessageBytes = 128 * 1024 * 1024;

    private readonly PeerNetworkOptions options;
    private readonly PeerTls? tls;
    private readonly Dictionary<PeerLane, AssociationLane> lanes;
    private readonly PeerAddressCache addressCache;
    private readonly LinkMonitor links;
    private readonly Relay relay;
    private readonly InboundLinks inboundLinks;
    private readonly CancellationTokenSource stopping = new();
    private readonly Attachments attachments = new();
    private readonly Lock gate = new();
    private readonly Dictionary<OutboundConnection, Task> outbound = [];
    private InboundListener? listener;
    private IInboundPeers? receiving;
    private ActorSystem? actors;
    private ThreadTimer? timer;
    private bool isDisposed;

    /// <param name="name">This node's name.</param>
    /// <param name="node">This node's id.</param>
    /// <param name="options">Limits and timeouts.</param>
    /// <param name="tls">Secures the connections; null for plain connections only.</param>
    public RemotePeerNetwork(string name, NodeId node, PeerNetworkOptions options, PeerTls? tls = null)
    {
        this.tls = tls;
        this.options = options;
        links = new LinkMonitor(options.Settings, new RouteDialer(options, tls), Traffic, stopping.Token);
        relay = new Relay(options, links, Traffic, stopping.Token);
        addressCache = new PeerAddressCache(links);
        var host = AkkaAddress.HostOf(name, node);
        lanes = new Dictionary<PeerLane, AssociationLane>
        {
            [PeerLane.Control] = Lane("raft"),
            [PeerLane.Bulk] = Lane("bulk"),
            [PeerLane.Actors] = new("tcp", host, MaxActorMessageBytes, Traffic, addressCache.DialAsync),
        };
        inboundLinks = new InboundLinks(options.Settings, lanes, links, relay);
        Setup = new RemotingSetup(lanes.Values.ToDictionary(lane => lane.Scheme, StringComparer.Ordinal));

        AssociationLane Lane(string scheme) =>
            new(scheme, host, options.Settings.MaxFrameBytes + EnvelopeBytes, Traffic) { Attachments = attachments };
    }

    /// <inheritdoc cref="Attachments.MaxBytes"/>
    public long MaxAttachmentBytes { get => attachments.MaxBytes; set => attachments.MaxBytes = value; }

    /// <summary>The setup with which the node's actor system must be created.</summary>
    public RemotingSetup Setup { get; }

    /// <summary>
    /// The addresses on which this node listens; empty before <see cref="Listen"/>. If port 0 was given, they contain the real port.
    /// </summary>
    public IReadOnlyList<IPEndPoint> LocalEndPoints => listener?.LocalEndPoints ?? [];

    /// <summary>
    /// Takes over a connection that speaks the gossip protocol, together with the bytes already read. The function returns false if it
    /// declines the connection. If this property is null, the node refuses gossip connections.
    /// </summary>
    public required Func<Socket, ReadOnlyMemory<byte>, bool>? AdoptGossip { get; init; }

    /// <summary>Counts the traffic on all connections.</summary>
    public PeerTraffic Traffic { get; } = new();

    /// <summary>
    /// The number of connections, in both directions, that hold a socket or a task. Includes connections that are still opening or already
    /// closing.
    /// </summary>
    internal int HeldConnections
    {
        get
        {
            lock (gate)
            {
                return outbound.Count + (listener?.HeldConnections ?? 0);
            }
        }
    }

    /// <summary>
    /// From now on, this actor system sends and receives the messages. It must have been created with <see cref="Setup"/>. Call this after
    /// <see cref="Listen"/>, and before the first connection.
    /// </summary>
    public void Attach(ActorSystem system)
    {
        actors = system;
        timer = new ThreadTimer(Tick, TimeProvider.System, "keva-links");
        timer.Change(RoutePolicy.TickInterval, Timeout.InfiniteTimeSpan);
        if (receiving is not null)
        {
            PeerMessageReceiver.Register(system, receiving, attachments);
        }
    }

    /// <inheritdoc cref="LinkMonitor.SetMembers"/>
    public void SetMembers(IReadOnlyList<PeerTarget> members) => links.SetMembers(members);

    /// <inheritdoc/>
    public void Listen(string host, int port, IInboundPeers inbound)
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            if (listener is not null)
            {
                throw new InvalidOperationException("the network listens already");
            }

            receiving = inbound;
            listener = InboundListener.Start(host, port, options, inbound, inboundLinks, AdoptGossip, tls);
            options.Listening = listener.LocalEndPoints;
        }
    }

    /// <inheritdoc/>
    public IPeerConnection Connect(string address, PeerLane lane, PeerHello greeting, IPeerConnectionEvents events)
    {
        var connection = new OutboundConnection(
            address,
            lane,
            lanes[lane],
            greeting,
            options,
            links,
            Traffic,
            addressCache,
            node => PeerMessageReceiver.Resolve(actors!, node),
            events);
        lock (gate)
        {
            if (isDisposed)
            {
                connection.Close("this node is stopping");
            }

            outbound.Add(connection, Task.Run(() => RunAsync(connection)));
        }

        return connection;
    }

    /// <summary>Closes everything. Completes when all connections have reported their end and the port is free.</summary>
    public async ValueTask DisposeAsync()
    {
        List<KeyValuePair<OutboundConnection, Task>> last;
        lock (gate)
        {
            isDisposed = true;
            last = [.. outbound];
        }

        foreach (var (connection, _) in last)
        {
            connection.Close("this node is stopping");
        }

        await (timer?.DisposeAsync() ?? ValueTask.CompletedTask);
        await stopping.CancelAsync();
        await Task.WhenAll(last.Select(static entry => entry.Value));
        if (listener is not null)
        {
            await listener.StopAsync();
        }
    }

    private void Tick()
    {
        inboundLinks.Tick();
        links.Tick();
        relay.Tick();
        attachments.Tick();

        // Missed ticks are not made up for, so a pause of this process does not count as the silence of a peer.
        timer!.Change(RoutePolicy.TickInterval, Timeout.InfiniteTimeSpan);
    }

    private async Task RunAsync(OutboundConnection connection)
    {
        await connection.RunAsync();
        lock (gate)
        {
            outbound.Remove(connection);
        }
    }
}
