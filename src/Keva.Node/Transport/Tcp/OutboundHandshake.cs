using System.Net.Sockets;
using System.Security.Authentication;
using Keva.Node.Base.Network;
using Keva.Node.Contracts;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;

namespace Keva.Node.Transport.Tcp;

/// <summary>Thrown if the other side is not a Keva node, or refuses to talk. The exception's message is a complete sentence.</summary>
internal sealed class HandshakeException(string message) : IOException(message);

/// <summary>Connects to another node and exchanges handshakes with it. <see cref="InboundConnection"/> is the other side.</summary>
internal static class OutboundHandshake
{
    /// <param name="tunnel">A relay's splice to the peer, which this method takes over; null to connect to the address.</param>
    /// <exception cref="HandshakeException">
    /// There is no connection, because the peer refused it, sent a wrong answer, or did not answer.
    /// </exception>
    public static async Task<EstablishedSocket> DialAsync(
        string address,
        PeerLane lane,
        PeerHello greeting,
        ConnectionPurpose purpose,
        PeerChannel? tunnel,
        PeerNetworkOptions options,
        PeerTls? tls,
        CancellationToken closing)
    {
        if (!PeerAddress.TryParse(address, out var host, out var port))
        {
            tunnel?.Dispose();
            throw new HandshakeException($"'{address}' is not an address of the form host:port");
        }

        var socket = tunnel?.Socket ?? await PeerDialer.ConnectAsync(host, port, options, closing);
        var channel = tunnel;
        FrameReader? reader = null;
        try
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(closing);
            deadline.CancelAfter(options.Settings.HandshakeTimeout);
            channel = tls is { DialsTls: true }
                ? await SecureAsync(tls, socket, tunnel, address, host, deadline.Token)
                : tunnel ?? new PeerChannel(socket);
            reader = new FrameReader(channel.Input);
            if (channel.RefusalReason is { } problem)
            {
                await RefuseAsync(channel, problem, deadline.Token);
                throw new HandshakeException($"{address} is not trusted: {problem}");
            }

            await SendAsync(channel, GreetingCodec.Encode(options.Admission.AddCredentials(greeting), lane, purpose), deadline.Token);
            var (version, remote) = await ReadAnswerAsync(reader, address, options, deadline.Token);
            var distrust = channel.ValidateName(remote.Name)
                ?? await options.Admission.CheckAnswerAsync(remote, CallerAddress.Of(socket), channel.IsSecured);
            return distrust is null
                ? new EstablishedSocket(channel, reader, version, remote) { Purpose = purpose }
                : throw new HandshakeException($"{address} is not trusted: {distrust}");
        }
        catch (Exception exception)
        {
            socket.Dispose();
            channel?.Dispose();
            reader?.Dispose();
            if (exception is OperationCanceledException && !closing.IsCancellationRequested)
            {
                throw new HandshakeException(
                    $"{address} did not answer the greeting within {options.Settings.HandshakeTimeout.TotalSeconds:0.###} s");
            }

            throw;
        }
    }

    private static async Task<PeerChannel> SecureAsync(
        PeerTls tls, Socket socket, PeerChannel? tunnel, string address, string host, CancellationToken cancellation)
    {
        try
        {
            return await tls.DialAsync(socket, tunnel, host, cancellation);
        }
        catch (Exception exception)
            when (exception is AuthenticationException || (exception is IOException && !cancellation.IsCancellationRequested))
        {
            // A node without TLS closes the connection without an answer.
            throw new HandshakeException(
                $"{address} does not speak TLS with this node: {ConnectionErrors.Describe(exception)}; does it have certificates yet?");
        }
    }

    /// <summary>Tells the other side why this node sends it no handshake.</summary>
    private static async Task RefuseAsync(PeerChannel channel, string problem, CancellationToken cancellation)
    {
        using var batch = new FrameBatch();
        batch.Append(Preface.Own);
        batch.Append(FrameHeader.HandshakeVersion, FrameType.Refusal, GreetingCodec.EncodeRefusal(problem));
        await channel.SendAsync(batch, cancellation);
        await channel.ShutdownSendAsync();
    }

    private static async Task SendAsync(PeerChannel channel, byte[] greeting, CancellationToken cancellation)
    {
        using var batch = new FrameBatch();
        batch.Append(Preface.Own);
        batch.Append(FrameHeader.HandshakeVersion, FrameType.Greeting, greeting);
        await channel.SendAsync(batch, cancellation);
    }

    private static async Task<(byte Version, PeerHello Remote)> ReadAnswerAsync(
        FrameReader reader, string address, PeerNetworkOptions options, CancellationToken cancellation)
    {
        var (preface, prefaceProblem) = await reader.ReadPrefaceAsync(cancellation);
        if (preface is null)
        {
            throw new HandshakeException($"{address} did not answer the greeting: {prefaceProblem ?? "it closed the connection"}");
        }

        var frame = await reader.ReadAsync(FrameHeader.HandshakeVersion, options.MaxHandshakeBytes, cancellation);
        if (frame.IsEnd || frame.Problem is not null)
        {
            throw new HandshakeException($"{address} did not answer the greeting: {frame.Problem ?? "it closed the connection"}");
        }

        var version = Preface.Own.Agree(preface.Value, out var problem);
        if (version == 0)
        {
            throw new HandshakeException($"{address}: {problem}");
        }

        if (frame.Type == FrameType.Refusal)
        {
            throw new HandshakeException($"refused by {address}: {GreetingCodec.DecodeRefusal(frame.Body.Span)}");
        }

        if (frame.Type != FrameType.Greeting)
        {
            throw new HandshakeException($"{address} answered the greeting with a frame of type {(byte)frame.Type}");
        }

        return GreetingCodec.TryDecode(frame.Body.Span, out var remote, out _, out problem)
            ? (version, remote)
            : throw new HandshakeException($"{address}: {problem}");
    }
}
