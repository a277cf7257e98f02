using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Node.Transport.Codec;
using Keva.Node.Transport.Framing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

/// <summary>Whatever a peer sends, the node closes only that peer's connection, and says why.</summary>
public sealed class HostilePeerTests : IAsyncLifetime
{
    private static readonly PeerNetworkOptions LongTimeouts =
        TestNetwork.OptionsWith(settings => settings with { HandshakeTimeout = RecordingPeers.Deadline, MaxFrameBytes = 10_000 }) with
        {
            MaxPendingConnections = 4,
            MaxConnections = 8,
            MaxHandshakeBytes = 2000,
        };

    private static readonly PeerNetworkOptions ShortTimeouts =
        LongTimeouts with { Settings = LongTimeouts.Settings with { HandshakeTimeout = TimeSpan.FromMilliseconds(200) } };

    private static readonly PeerHello ForeignHello =
        Samples.HelloOf(new RaftMember(new NodeId(3), "host3", "localhost:3702", "localhost:3802"));

    private readonly RecordingPeers inbound = new(Samples.Formed);
    private readonly TestNetwork server = new(LongTimeouts);
    private readonly TestNetwork client = new();
    private IPeerConnection bystander = null!;

    public async ValueTask InitializeAsync()
    {
        server.Listen("127.0.0.1", 0, inbound);
        bystander = await ConnectAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await server.DisposeAsync();
    }

    [Theory]
    [InlineData(
        "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", "not a Keva node; if it is an HTTP client, it must connect to the node's user_port")]
    [InlineData("\u0016\u0003\u0001", "it speaks TLS")]
    [InlineData("\u0000", "it speaks the gossip protocol")]
    [InlineData("\u000d", "it speaks the gossip protocol")]
    [InlineData("~~~~~~~~~~~~", "not a Keva node")]
    [InlineData("KEVOLUTION", "not a Keva node")]
    [InlineData("KEVA\u0000\u0000\u0000\u0000", "names no protocol version")]
    [InlineData("KEVA\u0003\u0002\u0000\u0000", "names no protocol version")]
    public async Task A_connection_with_another_protocol_is_rejected_with_the_reason(string bytes, string expectedReason)
    {
        using var outsider = await RawPeer.DialAsync(server);
        await outsider.SendAsync(Encoding.Latin1.GetBytes(bytes));

        var (remoteEndPoint, reason) = await inbound.NextRejection();

        Assert.Contains(expectedReason, reason, StringComparison.Ordinal);
        Assert.Equal(outsider.LocalEndPoint.ToString(), remoteEndPoint);
        Assert.Empty(await outsider.ReadToEndAsync());
        await AssertBystanderIsServedAsync();
    }

    [Fact]
    public async Task Random_bytes_are_rejected()
    {
        var random = new Random(1);
        for (var i = 0; i < 20; i++)
        {
            var bytes = new byte[5000];
            random.NextBytes(bytes);
            using var outsider = await RawPeer.DialAsync(server);
            await outsider.SendAsync(bytes);
            await inbound.NextRejection();
            await outsider.ReadToEndAsync();
        }

        await AssertBystanderIsServedAsync();
    }

    [Fact]
    public async Task The_refusal_of_an_incompatible_peer_names_both_version_ranges()
    {
        using var outsider = await RawPeer.DialAsync(server);
        await outsider.SendAsync((byte[])[.. Samples.PrefaceBytes(new Preface(4, 5)), 1, 2, 3]);
        outsider.EndSending();

        const string Expected = "no common protocol version: this node speaks version 3, the peer versions 4 to 5";
        var answer = await outsider.ReadToEndAsync();

        Assert.Equal(Samples.HandshakeOf(FrameType.Refusal, GreetingCodec.EncodeRefusal(Expected)), answer);
        Assert.Equal(Expected, (await inbound.NextRejection()).Reason);
    }

    [Fact]
    public async Task The_refusal_of_an_older_protocol_names_the_peer_and_advises_stopping_all_nodes()
    {
        const string Advice = "stop all nodes, then start them with the new program";
        using var old = await RawPeer.DialAsync(server);
        var greeting = Samples.GreetingOf(Samples.Unformed with { SoftwareVersion = "0.2.0" }, PeerLane.Control);
        await old.SendAsync((byte[])[.. Samples.PrefaceBytes(new Preface(2, 2)), .. greeting[Preface.Size..]]);
        old.EndSending();
        await old.ReadToEndAsync();
        var reason = (await inbound.NextRejection()).Reason;
        Assert.StartsWith("'host1' runs Keva 0.2.0", reason, StringComparison.Ordinal);
        Assert.EndsWith(Advice, reason, StringComparison.Ordinal);

        using var oldServer = new SilentServer();
        var events = new RecordingEvents();
        client.Connect(oldServer.Address, PeerLane.Bulk, Samples.Unformed, events);
        using var accepted = await oldServer.AcceptAsync();
        await accepted.SendAsync((byte[])
        [
            .. Samples.PrefaceBytes(new Preface(1, 1)),
            .. Samples.FrameOf(FrameType.Refusal, GreetingCodec.EncodeRefusal("no common protocol version"), FrameHeader.HandshakeVersion),
        ]);
        Assert.Contains(Advice, await events.Closed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handshake_over_its_own_small_limit_is_refused_with_the_reason()
    {
        var huge = new byte[FrameHeader.Size];
        new FrameHeader(FrameHeader.HandshakeVersion, FrameType.Greeting, 2001).Write(huge, default);

        await AssertRefusedAsync(huge, "2001 bytes is larger than the limit of 2000");
    }

    [Fact]
    public async Task A_malformed_handshake_is_refused_with_the_reason() =>
        await AssertRefusedAsync(
            Samples.FrameOf(
                FrameType.Greeting,
                GreetingCodec.Encode(Samples.Unformed with { Name = "" }, PeerLane.Control),
                FrameHeader.HandshakeVersion),
            "the node name is missing");

    [Fact]
    public async Task A_payload_in_place_of_the_handshake_is_refused() =>
        await AssertRefusedAsync(Samples.FrameOf(FrameType.Payload, [1, 2, 3], FrameHeader.HandshakeVersion), "instead of a greeting");

    [Theory]
    [InlineData("length")]
    [InlineData("noise")]
    [InlineData("greeting again")]
    [InlineData("half")]
    public async Task Garbage_after_a_good_handshake_ends_that_connection_only(string kind)
    {
        var frame = Samples.FrameOf(FrameType.Payload, [1, 2, 3]);
        switch (kind)
        {
            case "length":
                new FrameHeader(Samples.Version, FrameType.Payload, int.MaxValue).Write(frame, default);
                break;
            case "noise":
                frame[FrameHeader.Size] ^= 1;
                break;
            case "greeting again":
                frame = Samples.FrameOf(FrameType.Greeting, GreetingCodec.Encode(ForeignHello, PeerLane.Control));
                break;
            default:
                frame = frame[..^1];
                break;
        }

        using var outsider = await RawPeer.DialAsync(server);
        await outsider.SendAsync((byte[])[.. Samples.GreetingOf(ForeignHello, PeerLane.Control), .. frame]);
        outsider.EndSending();

        Assert.NotEmpty((await inbound.NextRejection()).Reason);
        await outsider.ReadToEndAsync();
        await AssertBystanderIsServedAsync();
    }

    [Fact]
    public async Task An_invalid_Akka_payload_closes_only_its_own_connection()
    {
        using var outsider = await RawPeer.DialAsync(server);
        await outsider.SendAsync(
            (byte[])[.. Samples.GreetingOf(ForeignHello, PeerLane.Control), .. Samples.FrameOf(FrameType.Payload, [1, 2, 3])]);

        await outsider.ReadToEndAsync();
        await AssertBystanderIsServedAsync();
    }

    [Fact]
    public async Task A_connection_that_closes_without_data_is_not_reported()
    {
        (await RawPeer.DialAsync(server)).Dispose();
        using var later = await RawPeer.DialAsync(server);
        await later.SendAsync("GET "u8.ToArray());

        Assert.Contains("HTTP", (await inbound.NextRejection()).Reason, StringComparison.Ordinal);
        Assert.False(inbound.HasRejections);
    }

    [Fact]
    public async Task A_peer_that_sends_no_handshake_in_time_is_disconnected()
    {
        var impatientInbound = new RecordingPeers(Samples.Formed);
        await using var impatient = new TestNetwork(ShortTimeouts);
        impatient.Listen("127.0.0.1", 0, impatientInbound);
        using var silent = await RawPeer.DialAsync(impatient);
        using var slow = await RawPeer.DialAsync(impatient);
        await slow.SendAsync(Samples.GreetingOf(Samples.Unformed, PeerLane.Control)[..^1]);

        await slow.ReadToEndAsync();
        await silent.ReadToEndAsync();

        const string Expected = "it did not introduce itself within 0.2 s";
        Assert.Equal(
            [Expected, Expected], [(await impatientInbound.NextRejection()).Reason, (await impatientInbound.NextRejection()).Reason]);
    }

    [Fact]
    public async Task Silent_connections_are_evicted_to_admit_a_peer()
    {
        var outsiders = new List<RawPeer>();
        for (var i = 0; i < ShortTimeouts.MaxPendingConnections * 2; i++)
        {
            outsiders.Add(await RawPeer.DialAsync(server));
        }

        // The node closed the connections that had waited longest, so there is room for a peer that sends a handshake.
        using var newcomer = await RawPeer.DialAsync(server);
        await newcomer.SendAsync(Samples.GreetingOf(ForeignHello, PeerLane.Control));
        await newcomer.ReadAsync(Samples.GreetingOf(Samples.Formed, PeerLane.Control).Length);

        Assert.Contains("gave way", (await inbound.NextRejection()).Reason, StringComparison.Ordinal);
        Assert.Empty(await outsiders[0].ReadToEndAsync());
        outsiders.ForEach(outsider => outsider.Dispose());
    }

    [Fact]
    public async Task A_peer_beyond_the_connection_limit_is_refused_with_the_reason()
    {
        var peers = new List<RawPeer>();
        for (var i = 1; i < ShortTimeouts.MaxConnections; i++)
        {
            peers.Add(await RawPeer.DialAsync(server));
            await peers[^1].SendAsync(Samples.GreetingOf(ForeignHello, PeerLane.Control));
            await peers[^1].ReadAsync(Samples.GreetingOf(Samples.Formed, PeerLane.Control).Length);
        }

        var events = new RecordingEvents();
        client.Connect(server.LocalEndPoints[0].ToString(), PeerLane.Bulk, Samples.HelloOf(Samples.Host2), events);

        Assert.EndsWith("too many connections: the limit is 8", await events.Closed, StringComparison.Ordinal);
        Assert.Equal("too many connections: the limit is 8", (await inbound.NextRejection()).Reason);
        await AssertBystanderIsServedAsync();
        peers.ForEach(peer => peer.Dispose());
    }

    [Theory]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n", "not a Keva node")]
    [InlineData("", "it closed the connection")]
    [InlineData("KEVA", "ended inside the preface")]
    [InlineData("KEVA\u0001\u0001\u0000\u0000", "it closed the connection")]
    [InlineData("KEVA\u0001\u0001\u0000\u0000noise", "ended inside a frame")]
    [InlineData("KEVA\u0001\u0001\u0000\u0000noise and more noise", "wrong checksum")]
    public async Task Dialling_a_server_of_another_protocol_fails_with_the_reason(string bytes, string expectedReason)
    {
        using var mute = new SilentServer();
        var events = new RecordingEvents();
        client.Connect(mute.Address, PeerLane.Control, Samples.Unformed, events);
        using var outsider = await mute.AcceptAsync();
        await outsider.SendAsync(Encoding.Latin1.GetBytes(bytes));
        outsider.EndSending();

        var reason = await events.Closed;

        Assert.StartsWith($"{mute.Address} did not answer the greeting: ", reason, StringComparison.Ordinal);
        Assert.Contains(expectedReason, reason, StringComparison.Ordinal);
        Assert.False(events.HasConnected);
    }

    [Fact]
    public async Task Dialling_an_incompatible_peer_reports_both_version_ranges()
    {
        using var mute = new SilentServer();
        var events = new RecordingEvents();
        client.Connect(mute.Address, PeerLane.Control, Samples.Unformed, events);
        using var outsider = await mute.AcceptAsync();
        await outsider.SendAsync((byte[])
        [
            .. Samples.PrefaceBytes(new Preface(4, 5)),
            .. Samples.FrameOf(FrameType.Greeting, GreetingCodec.Encode(Samples.Formed, PeerLane.Control), FrameHeader.HandshakeVersion),
        ]);

        Assert.Equal(
            $"{mute.Address}: no common protocol version: this node speaks version 3, the peer versions 4 to 5", await events.Closed);
    }

    [Fact]
    public async Task Dialling_a_silent_server_times_out()
    {
        using var mute = new SilentServer();
        await using var impatient = new TestNetwork(ShortTimeouts);
        var events = new RecordingEvents();

        impatient.Connect(mute.Address, PeerLane.Control, Samples.Unformed, events);

        Assert.Equal($"{mute.Address} did not answer the greeting within 0.2 s", await events.Closed);
    }

    private async Task<IPeerConnection> ConnectAsync()
    {
        var events = new RecordingEvents();
        var connection = client.Connect(server.LocalEndPoints[0].ToString(), PeerLane.Control, Samples.HelloOf(Samples.Host2), events);
        await events.Connected;
        return connection;
    }

    private async Task AssertRefusedAsync(byte[] firstFrame, string expectedReason)
    {
        using var outsider = await RawPeer.DialAsync(server);
        await outsider.SendAsync((byte[])[.. Samples.PrefaceBytes(Preface.Own), .. firstFrame]);
        outsider.EndSending();

        var answer = await outsider.ReadToEndAsync();
        var (_, reason) = await inbound.NextRejection();

        Assert.Contains(expectedReason, reason, StringComparison.Ordinal);
        Assert.Equal(Samples.HandshakeOf(FrameType.Refusal, GreetingCodec.EncodeRefusal(reason)), answer);
        await AssertBystanderIsServedAsync();
    }

    private async Task AssertBystanderIsServedAsync()
    {
        Assert.True(bystander.TrySend(GroupId.Zero, new TimeoutNow(new Term(5))));
        Assert.Equal(new TimeoutNow(new Term(5)), (await inbound.NextMessage()).Message);
    }
}
