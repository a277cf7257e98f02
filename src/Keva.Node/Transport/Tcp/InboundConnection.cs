using System.Net.Sockets;
using System.Security.Authentication;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Associations;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Node.Transport.Links;
using Keva.Serf.Wire;

namespace Keva.Node.Transport.Tcp;

/// <summary>
/// A connection that another program opened to this node. The program's first frame must be its greeting, which must be small and must
/// arrive within a short timeout. If unreadable data arrives, only this connection ends.
/// </summary>
internal sealed class InboundConnection
{
    private readonly Socket socket;
    private readonly PeerNetworkOptions options;
    private readonly IInboundPeers inbound;
    private readonly InboundLinks links;
    private readonly Func<InboundConnection, bool> tryAdmit;
    private readonly Func<Socket, ReadOnlyMemory<byte>, bool>? adoptGossip;
    private readonly PeerTls? tls;
    private string? closeReason;
    private SocketAssociation? association;
    private bool isAdopted;

    /// <param name="socket">Owned by the connection from now on.</param>
    /// <param name="options">Limits and timeouts.</param>
    /// <param name="inbound">Decides whether to accept the peer, and is notified of rejections.</param>
    /// <param name="links">Gets the connection after the handshake.</param>
    /// <param name="tryAdmit">
    /// Called after the handshake. From then on, the connection counts towards the limit for peers, and no longer towards the limit for
    /// connections without a handshake. Returns false if there are too many peers.
    /// </param>
    /// <param name="adoptGossip">
    /// Takes over the socket of a connection that speaks gossip, with the bytes already read; null to refuse gossip.
    /// </param>
    /// <param name="tls">Secures the connections; null for plain connections only.</param>
    public InboundConnection(
        Socket socket,
        PeerNetworkOptions options,
        IInboundPeers inbound,
        InboundLinks links,
        Func<InboundConnection, bool> tryAdmit,
        Func<Socket, ReadOnlyMemory<byte>, bool>? adoptGossip,
        PeerTls? tls)
    {
        this.adoptGossip = adoptGossip;
        this.tls = tls;
        this.socket = socket;
        this.options = options;
        this.inbound = inbound;
        this.links = links;
        this.tryAdmit = tryAdmit;
        RemoteName = PeerSockets.RemoteName(socket);
    }

    public string RemoteName { get; }

    private string TimeoutReason => $"it did not introduce itself within {options.Settings.HandshakeTimeout.TotalSeconds:0.###} s";

    /// <summary>Closes the connection. If the reason is not empty, the close is reported as a rejection.</summary>
    public void Close(string reason)
    {
        Interlocked.CompareExchange(ref closeReason, reason, null);
        socket.Dispose();

        // Until Akka has taken the association, nobody reads from the socket, so closing the socket alone would not end the association.
        Volatile.Read(ref association)?.Close(reason);
    }

    /// <summary>Serves the connection until it ends, and reports the end if it was not an orderly one. Never throws.</summary>
    public async Task RunAsync()
    {
        string? rejection;
        try
        {
            rejection = await ServeAsync();
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            // Do not report this. It is normal for peers to crash, and for port scanners to connect and then disconnect.
            rejection = null;
        }
        catch (Exception exception)
        {
            // Catch every exception, so that no input on a connection can stop the node.
            rejection = $"internal error: {exception}";
        }

        if (isAdopted)
        {
            return;
        }

        socket.Dispose();
        rejection = Volatile.Read(ref closeReason) ?? rejection;
        if (!string.IsNullOrEmpty(rejection))
        {
            inbound.OnRejected(RemoteName, rejection);
        }
    }

    private async Task<string?> ServeAsync()
    {
        PeerSockets.Configure(socket, options);
        using var deadline = new CancellationTokenSource(options.Settings.HandshakeTimeout);
        var (channel, problem) = tls is null ? (new PeerChannel(socket), null) : await SecureAsync(tls, deadline.Token);
        if (channel is null)
        {
            return problem;
        }

        var reader = new FrameReader(channel.Input);
        var result = default(HandshakeResult);
        try
        {
            result = await HandshakeAsync(channel, reader, deadline.Token);
        }
        finally
        {
            if (result.Remote is null)
            {
                reader.Dispose();
                if (!isAdopted)
                {
                    channel.Dispose();
                }
            }
        }

        if (result.Remote is not { } remote)
        {
            return result.Rejection;
        }

        var connection = new EstablishedSocket(channel, reader, result.Version, remote) { Purpose = result.Purpose };
        return await links.ServeAsync(connection, result.Lane, OnAssociated);
    }

    private void OnAssociated(SocketAssociation accepted)
    {
        Volatile.Write(ref association, accepted);
        if (Volatile.Read(ref closeReason) is { } closed)
        {
            accepted.Close(closed);
        }
    }

    // This is a separate method because its catch clauses name exception types from the TLS assembly. This way, only nodes with TLS load
    // that assembly. Each loaded assembly takes up file descriptors.
    private async Task<(PeerChannel? Channel, string? Problem)> SecureAsync(PeerTls peerTls, CancellationToken deadline)
    {
        try
        {
            return (await peerTls.AcceptAsync(socket, deadline), null);
        }
        catch (AuthenticationException exception)
        {
            return (null, $"TLS failed: {ConnectionErrors.Describe(exception)}");
        }
        catch (OperationCanceledException)
        {
            return (null, TimeoutReason);
        }
    }

    /// <summary>Exchanges handshakes.</summary>
    private async Task<HandshakeResult> HandshakeAsync(PeerChannel channel, FrameReader reader, CancellationToken deadline)
    {
        using var batch = new FrameBatch();
        try
        {
            if (adoptGossip is not null && !channel.IsSecured
                && await reader.PeekAsync(deadline) is { } first && FirstByte.Classify(first) == ConnectionKind.Gossip)
            {
                return await HandOverToGossipAsync(adoptGossip, channel, reader, deadline);
            }

            var (preface, prefaceProblem) = await reader.ReadPrefaceAsync(deadline);
            if (preface is null)
            {
                return new HandshakeResult(prefaceProblem);
            }

            batch.Append(Preface.Own);
            var version = Preface.Own.Agree(preface.Value, out var disagreement);
            var result = version == 0
                ? new HandshakeResult(await WithPeerNameAsync(disagreement, reader, deadline))
                : await AnswerHandshakeAsync(version, channel, reader, batch, deadline);
            if (result.Rejection is not { } problem)
            {
                await channel.SendAsync(batch, deadline);
                return result;
            }

            batch.Append(FrameHeader.HandshakeVersion, FrameType.Refusal, GreetingCodec.EncodeRefusal(problem));
            await RefuseAsync(channel, reader, batch, deadline);
            return result;
        }
        catch (OperationCanceledException)
        {
            return new HandshakeResult(TimeoutReason);
        }
    }

    /// <summary>Puts the peer's name and release in front of the reason, if its greeting can be read.</summary>
    private async Task<string> WithPeerNameAsync(string reason, FrameReader reader, CancellationToken deadline)
    {
        var frame = await reader.ReadAsync(FrameHeader.HandshakeVersion, options.MaxHandshakeBytes, deadline);
        return frame is { Type: FrameType.Greeting, Problem: null }
            && GreetingCodec.TryDecode(frame.Body.Span, out var remote, out _, out _)
            ? $"'{remote.Name}' runs Keva {remote.SoftwareVersion}: {reason}"
            : reason;
    }

    private async Task<HandshakeResult> HandOverToGossipAsync(
        Func<Socket, ReadOnlyMemory<byte>, bool> adopt, PeerChannel channel, FrameReader reader, CancellationToken deadline)
    {
        if (await options.Admission.CheckGossipAsync(CallerAddress.Of(socket)) is { } refusal)
        {
            await channel.Input.WriteAsync(StreamRefusal.Encode(refusal), deadline);
            await channel.ShutdownSendAsync();
            await reader.DiscardAsync(deadline);
            return new HandshakeResult(refusal);
        }

        // If gossip does not take over the connection, there is no need to notify the peer: gossip retries, and counts the messages that it
        // drops.
        isAdopted = adopt(socket, reader.TakeBuffered());
        return default;
    }

    /// <summary>
    /// Reads the handshake and appends the answer to the batch. Appends nothing if the handshake is invalid or the peer is refused.
    /// </summary>
    private async ValueTask<HandshakeResult> AnswerHandshakeAsync(
        byte version,
        PeerChannel channel,
        FrameReader reader,
        FrameBatch batch,
        CancellationToken cancellation)
    {
        var frame = await reader.ReadAsync(FrameHeader.HandshakeVersion, options.MaxHandshakeBytes, cancellation);
        if (frame.IsEnd || frame.Problem is not null)
        {
            return new HandshakeResult(frame.Problem ?? "it closed the connection before its greeting");
        }

        if (frame.Type == FrameType.Refusal)
        {
            return new HandshakeResult($"it does not talk to this node: {GreetingCodec.DecodeRefusal(frame.Body.Span)}");
        }

        if (frame.Type != FrameType.Greeting)
        {
            return new HandshakeResult($"it began with a frame of type {(byte)frame.Type} instead of a greeting");
        }

        if (channel.RefusalReason is { } reason)
        {
            return new HandshakeResult(reason);
        }

        if (!GreetingCodec.TryDecode(frame.Body.Span, out var remote, out var lane, out var purpose, out var problem))
        {
            return new HandshakeResult(problem);
        }

        if (channel.ValidateName(remote.Name) is { } another)
        {
            return new HandshakeResult(another);
        }

        // This check comes first, because the other reasons for a refusal name ids, by which a stranger could pose as a member.
        if (await options.Admission.CheckCallerAsync(remote, CallerAddress.Of(socket), channel.IsSecured) is { } stranger)
        {
            return new HandshakeResult(stranger);
        }

        if (inbound.Accept(remote, out var answer) is { } refusal)
        {
            return new HandshakeResult(refusal);
        }

        if (!tryAdmit(this))
        {
            return new HandshakeResult($"too many connections: the limit is {options.MaxConnections}");
        }

        answer = options.Admission.AddCredentials(answer);
        batch.Append(FrameHeader.HandshakeVersion, FrameType.Greeting, GreetingCodec.Encode(answer, lane));
        return new HandshakeResult(remote, version, lane, Rejection: null) { Purpose = purpose };
    }

    /// <summary>
    /// Tells the peer why it is refused, and waits until the peer closes the connection. If this node closed the connection while the peer
    /// was still sending, the connection would be reset, and the reason could get lost.
    /// </summary>
    private static async Task RefuseAsync(PeerChannel channel, FrameReader reader, FrameBatch batch, CancellationToken cancellation)
    {
        try
        {
            await channel.SendAsync(batch, cancellation);
            await channel.ShutdownSendAsync();
            await reader.DiscardAsync(cancellation);
        }
        catch (Exception exception) when (ConnectionErrors.IsDisconnect(exception))
        {
            // Ignore the error: the peer is refused anyway.
        }
    }

    /// <summary>The result of the handshake. If it has neither a peer nor a rejection, the other side has closed the connection.</summary>
    private readonly record struct HandshakeResult(PeerHello? Remote, byte Version, PeerLane Lane, string? Rejection)
    {
        public HandshakeResult(string? rejection)
            : this(Remote: null, Version: 0, PeerLane.Control, rejection)
        {
        }

        public ConnectionPurpose Purpose { get; init; }
    }
}
