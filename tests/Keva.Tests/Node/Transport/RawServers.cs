using System.Net;
using System.Net.Sockets;
using Keva.Node.Contracts;
using Keva.Node.Transport.Framing;

namespace Keva.Tests.Node.Transport;

/// <summary>A listener that takes connections and leaves them to the test.</summary>
internal sealed class SilentServer : IDisposable
{
    private readonly Socket listening = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public SilentServer()
    {
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
    }

    public string Address => listening.LocalEndPoint!.ToString()!;

    public async Task<RawPeer> AcceptAsync() => new(await listening.AcceptAsync().WaitAsync(RecordingPeers.Deadline));

    public void Dispose() => listening.Dispose();
}

/// <summary>A peer that answers the handshake and then never reads again.</summary>
internal sealed class NonReadingServer : IDisposable
{
    private readonly SilentServer server = new();
    private readonly Task<RawPeer> peer;

    public NonReadingServer() => peer = AnswerAsync();

    public string Address => server.Address;

    public void Dispose()
    {
        server.Dispose();
        peer.Result.Dispose();
    }

    private async Task<RawPeer> AnswerAsync()
    {
        var accepted = await server.AcceptAsync();
        await accepted.SendAsync(Samples.GreetingOf(Samples.Formed, PeerLane.Control));
        await accepted.SendAsync(Samples.FrameOf(FrameType.Payload, HandshakeOfAkka()));
        return accepted;
    }

    // Akka's protobuf message: an instruction with the command ASSOCIATE, this peer's address, and the id 1.
    private static byte[] HandshakeOfAkka()
    {
        byte[] address = [.. Field(1, [.. "keva"u8]), .. Field(2, [.. "host1-1111111111111111"u8]), 0x18, 1, .. Field(4, [.. "raft"u8])];
        return Field(2, [0x08, 1, .. Field(2, [.. Field(1, address), 0x11, 1, 0, 0, 0, 0, 0, 0, 0])]);

        static byte[] Field(int number, byte[] content) => [(byte)((number << 3) | 2), (byte)content.Length, .. content];
    }
}
