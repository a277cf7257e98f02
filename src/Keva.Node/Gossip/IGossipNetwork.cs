using System.Net;

namespace Keva.Node.Gossip;

/// <summary>
/// The transport for gossip. It offers datagrams, and streams that carry one message in each direction. No method blocks, and network
/// errors never throw. If a message cannot be sent, the transport drops it and counts the drop. That is harmless, because gossip tolerates
/// lost messages. Callbacks may run on any thread. They must not block and must not throw.
/// </summary>
internal interface IGossipNetwork : IAsyncDisposable
{
    /// <summary>The address at which other nodes reach this one over UDP and TCP. Never a wildcard address such as 0.0.0.0.</summary>
    IPEndPoint Advertised { get; }

    /// <summary>The number of datagrams and streams so far that could not be sent or were refused.</summary>
    long Dropped { get; }

    /// <summary>
    /// From now on, incoming messages go to <paramref name="inbound"/>. Until then they are dropped. Call this only once.
    /// </summary>
    void Open(IInboundGossip inbound);

    /// <param name="to">The address of a node, or of the sender of an earlier message.</param>
    /// <param name="datagram">Owned by the network from now on.</param>
    void Send(IPEndPoint to, ReadOnlyMemory<byte> datagram);

    /// <summary>
    /// Opens a stream and sends the given bytes (<paramref name="first"/>). If the connection fails,
    /// <see cref="IGossipStreamEvents.OnEnded"/> reports it.
    /// </summary>
    IGossipStream Connect(IPEndPoint to, ReadOnlyMemory<byte> first, IGossipStreamEvents events);

    /// <summary>
    /// Resolves <c>host:port</c> and calls back once. If no address is found, the callback gets an empty list and a string with the reason.
    /// </summary>
    void Resolve(string address, Action<IReadOnlyList<IPEndPoint>, string?> resolved);
}

/// <summary>Receives incoming gossip.</summary>
internal interface IInboundGossip
{
    /// <param name="from">The sender's address. With UDP, this address may be forged.</param>
    /// <param name="datagram">Owned by the receiver.</param>
    void OnDatagram(IPEndPoint from, ReadOnlyMemory<byte> datagram);

    /// <summary>Another node has connected.</summary>
    /// <returns>The receiver of the stream's events.</returns>
    IGossipStreamEvents OnStream(IGossipStream stream);
}

/// <summary>One connection. Can be used from any thread.</summary>
internal interface IGossipStream
{
    /// <summary>Queues the bytes. The stream owns them from now on.</summary>
    void Write(ReadOnlyMemory<byte> bytes);

    /// <summary>Ends the stream after all queued bytes are sent.</summary>
    void Close();
}

/// <summary>The events of a stream: any number of <see cref="OnBytes"/>, then <see cref="OnEnded"/> once.</summary>
internal interface IGossipStreamEvents
{
    /// <param name="bytes">Owned by the receiver.</param>
    /// <returns>False if the receiver wants no more bytes. The stream is then closed.</returns>
    bool OnBytes(ReadOnlyMemory<byte> bytes);

    /// <summary>
    /// No more bytes will come: the other side closed the stream, the stream broke or took too long, or the connection never opened.
    /// </summary>
    void OnEnded();
}
