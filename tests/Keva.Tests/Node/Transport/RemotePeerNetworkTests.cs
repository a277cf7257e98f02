using System.Net;
using System.Net.Sockets;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Hosting.Settings;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

public sealed class RemotePeerNetworkTests
{
    private static readonly RaftMessage Ping = new TimeoutNow(new Term(7));

    [Fact]
    public async Task After_the_handshake_messages_arrive_in_order_with_their_sender_and_group()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = Serve(inbound);
        await using var client = new TestNetwork();
        var events = new RecordingEvents();
        var handshake = Samples.HelloOf(Samples.Host2);

        var connection = client.Connect(AddressOf(server), PeerLane.Bulk, handshake, events);

        Assert.Equal(Samples.Formed, await events.Connected);
        Assert.Equal(handshake, await inbound.NextGreeting());
        foreach (var (_, message) in Samples.Messages)
        {
            Assert.True(connection.TrySend(new GroupId(3), message));
        }

        foreach (var (_, message) in Samples.Messages)
        {
            var received = await inbound.NextMessage();
            Assert.Equal((handshake.Node, new GroupId(3)), (received.From, received.Group));
            Samples.AssertSame(message, received.Message);
        }

        Assert.False(inbound.HasRejections);
    }

    [Fact]
    public async Task Large_and_small_messages_in_a_burst_arrive_unharmed()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = Serve(inbound);
        await using var client = new TestNetwork();
        var (connection, _) = await ConnectAsync(client, AddressOf(server));
        var random = new Random(42);
        var sent = new List<RaftMessage>();
        for (var i = 1; i <= 60; i++)
        {
            var payload = new byte[i % 20 == 0 ? 2_000_000 : random.Next(i % 3 == 0 ? 60_000 : 200)];
            random.NextBytes(payload);
            sent.Add(new AppendEntriesRequest(
                new Term(7), Samples.Id(i, 7), new EntryBatch([Samples.Command(i + 1, 7, payload)]), LogIndex.Zero));
            Assert.True(connection.TrySend(GroupId.Zero, sent[^1]));
        }

        foreach (var message in sent)
        {
            Samples.AssertSame(message, (await inbound.NextMessage()).Message);
        }
    }

    [Fact]
    public async Task A_refused_peer_learns_the_reason()
    {
        var inbound = new RecordingPeers(Samples.Formed, refusal: "other cluster: 'a' is not 'b'");
        await using var server = Serve(inbound);
        await using var client = new TestNetwork();
        var events = new RecordingEvents();

        var connection = client.Connect(AddressOf(server), PeerLane.Control, Samples.Unformed, events);

        Assert.Equal($"refused by {AddressOf(server)}: other cluster: 'a' is not 'b'", await events.Closed);
        Assert.False(events.HasConnected);
        Assert.False(connection.TrySend(GroupId.Zero, Ping));
        Assert.Equal("other cluster: 'a' is not 'b'", (await inbound.NextRejection()).Reason);
    }

    [Theory]
    [InlineData("localhost", "localhost")]
    [InlineData("localhost", "127.0.0.1")]
    [InlineData("127.0.0.1", "localhost")]
    [InlineData("127.0.0.1", "127.0.0.1")]
    public async Task A_node_is_reachable_by_host_name_and_by_IP_address(string listenOn, string dial)
    {
        await using var server = new TestNetwork();
        server.Listen(listenOn, 0, new RecordingPeers(Samples.Formed));
        await using var client = new TestNetwork();

        await ConnectAsync(client, $"{dial}:{server.LocalEndPoints[0].Port}");
    }

    [Fact]
    public async Task Localhost_is_bound_on_both_loopback_addresses_where_the_machine_has_both()
    {
        await using var server = new TestNetwork();
        server.Listen("localhost", 0, new RecordingPeers(Samples.Formed));

        var hasIPv6 = HasIPv6Loopback();
        Assert.Equal(
            hasIPv6 ? [IPAddress.Loopback, IPAddress.IPv6Loopback] : [IPAddress.Loopback],
            server.LocalEndPoints.Select(local => local.Address));
        Assert.Single(server.LocalEndPoints.Select(local => local.Port).Distinct());
        foreach (var local in server.LocalEndPoints)
        {
            await using var client = new TestNetwork();
            await ConnectAsync(client, local.ToString());
        }
    }

    [Fact]
    public async Task The_listen_error_names_a_port_in_use()
    {
        await using var first = Serve(new RecordingPeers(Samples.Formed));
        await using var second = new TestNetwork();
        var port = first.LocalEndPoints[0].Port;

        var exception = Assert.Throws<IOException>(() => second.Listen("127.0.0.1", port, new RecordingPeers(Samples.Formed)));

        Assert.Equal(
            $"cannot listen on 127.0.0.1:{port}: the port is in use, perhaps by another node; stop it, or choose another keva_port",
            exception.Message);
    }

    [Fact]
    public async Task The_listen_error_names_an_address_that_is_not_local()
    {
        // No machine has an address in TEST-NET-1 (RFC 5737).
        await using var network = new TestNetwork();

        var exception = Assert.Throws<IOException>(() => network.Listen("192.0.2.1", 0, new RecordingPeers(Samples.Formed)));

        Assert.Contains("192.0.2.1", exception.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nowhere")]
    [InlineData(":3700")]
    [InlineData("host:")]
    [InlineData("host:0")]
    [InlineData("host:65536")]
    [InlineData("::1:3700")]
    [InlineData("[localhost]:3700")]
    public async Task A_malformed_address_is_reported_as_a_connection_failure(string address)
    {
        await using var client = new TestNetwork();
        var events = new RecordingEvents();

        client.Connect(address, PeerLane.Control, Samples.Unformed, events);

        Assert.Equal($"'{address}' is not an address of the form host:port", await events.Closed);
    }

    [Fact]
    public async Task The_error_for_a_closed_port_names_the_address()
    {
        await using var client = new TestNetwork();
        var events = new RecordingEvents();
        var address = $"127.0.0.1:{FreePorts.Next()}";

        client.Connect(address, PeerLane.Control, Samples.Unformed, events);

        Assert.StartsWith($"connection to {address} failed: 127.0.0.1: ", await events.Closed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_dialler_is_notified_when_the_peer_shuts_down()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        var server = Serve(inbound);
        await using var client = new TestNetwork();
        var (connection, events) = await ConnectAsync(client, AddressOf(server));

        await server.DisposeAsync();

        Assert.Contains(Samples.Formed.Name, await events.Closed, StringComparison.Ordinal);
        Assert.False(connection.TrySend(GroupId.Zero, Ping));
        Assert.False(inbound.HasRejections);
    }

    [Fact]
    public async Task If_a_node_restarts_and_both_nodes_connect_at_once_the_first_message_in_each_direction_arrives()
    {
        var (first, second) = (Samples.HelloOf(Samples.Host1), Samples.HelloOf(Samples.Host2));
        var atSteady = new RecordingPeers(first);
        await using var steady = Serve(atSteady);
        for (var start = 0; start < 25; start++)
        {
            var (atRestarted, there, back) = (new RecordingPeers(second), new RecordingEvents(), new RecordingEvents());
            await using (var restarted = new TestNetwork { ListensAs = Samples.Host2 })
            {
                restarted.Listen("127.0.0.1", 0, atRestarted);
                var toSteady = restarted.Connect(AddressOf(steady), PeerLane.Bulk, second, back);
                var toRestarted = steady.Connect(AddressOf(restarted), PeerLane.Bulk, first, there);
                var message = new ReadIndexRequest(new Term(7), start);

                await there.Connected;
                Assert.True(toRestarted.TrySend(GroupId.Zero, message));
                await back.Connected;
                Assert.True(toSteady.TrySend(GroupId.Zero, message));

                Assert.Equal(message, (await atRestarted.NextMessage()).Message);
                Assert.Equal(message, (await atSteady.NextMessage()).Message);
            }

            await there.Closed;
        }
    }

    [Fact]
    public async Task A_long_disconnection_does_not_quarantine_a_peer()
    {
        // If users could change this setting, Akka would quarantine a peer after 10 ms of silence.
        var settings = SettingsLoader.Load(new StartOptions { Set = ["akka.remote.quarantine-after-silence=10ms"] }).Settings!;
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = Serve(inbound);
        await using var client = new TestNetwork { Settings = settings };
        var (first, events) = await ConnectAsync(client, AddressOf(server));
        Assert.True(first.TrySend(GroupId.Zero, Ping));
        await inbound.NextMessage();
        first.Close();
        await events.Closed;

        // Wait until the actor system's own clock has passed the time at which Akka would quarantine the peer.
        var silence = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        client.Actors!.Scheduler.Advanced.ScheduleOnce(TimeSpan.FromSeconds(1), silence.SetResult);
        await silence.Task.WaitAsync(RecordingPeers.Deadline);

        var (second, _) = await ConnectAsync(client, AddressOf(server));
        Assert.True(second.TrySend(GroupId.Zero, Ping));
        Assert.Equal(Ping, (await inbound.NextMessage()).Message);
    }

    [Fact]
    public async Task TrySend_fails_once_a_stalled_peer_has_filled_the_send_buffer()
    {
        using var deaf = new NonReadingServer();
        await using var client = new TestNetwork(TestNetwork.OptionsWith(settings => settings with { SendBufferBytes = 1_000_000 }));
        var (connection, _) = await ConnectAsync(client, deaf.Address);
        var bulk = new InstallSnapshotRequest(new Term(7), Samples.Id(40, 6), Samples.Configuration, 0, new byte[400_000], IsLast: false);

        var taken = 0;
        while (connection.TrySend(GroupId.Zero, bulk))
        {
            taken++;
            Assert.InRange(taken, 0, 10_000);
        }

        // The next message may fit again, because the kernel can still take bytes from the buffer.
        Assert.InRange(taken, 2, 10_000);
    }

    [Fact]
    public async Task An_empty_send_buffer_accepts_a_message_larger_than_its_limit()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = Serve(inbound);
        await using var client = new TestNetwork(TestNetwork.OptionsWith(settings => settings with { SendBufferBytes = 1000 }));
        var (connection, _) = await ConnectAsync(client, AddressOf(server));
        var bulk = new InstallSnapshotRequest(new Term(7), Samples.Id(40, 6), Samples.Configuration, 0, new byte[400_000], IsLast: false);

        Assert.True(connection.TrySend(GroupId.Zero, bulk));

        Samples.AssertSame(bulk, (await inbound.NextMessage()).Message);
    }

    [Fact]
    public async Task A_message_over_the_frame_limit_closes_the_connection_and_names_the_setting()
    {
        await using var server = Serve(new RecordingPeers(Samples.Formed));
        await using var client = new TestNetwork(TestNetwork.OptionsWith(settings => settings with { MaxFrameBytes = 1000 }));
        var (connection, events) = await ConnectAsync(client, AddressOf(server));
        var bulk = new InstallSnapshotRequest(new Term(7), Samples.Id(40, 6), Samples.Configuration, 0, new byte[1000], IsLast: false);

        Assert.False(connection.TrySend(GroupId.Zero, bulk));
        Assert.Contains("transport.max-frame-bytes", await events.Closed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Close_is_idempotent_and_reports_a_local_close()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = Serve(inbound);
        await using var client = new TestNetwork();
        var (connection, events) = await ConnectAsync(client, AddressOf(server));

        connection.Close();
        connection.Close();

        Assert.Equal("closed by this node", await events.Closed);
        Assert.False(connection.TrySend(GroupId.Zero, Ping));
        Assert.False(inbound.HasRejections);
    }

    [Fact]
    public async Task Close_aborts_a_pending_handshake()
    {
        using var mute = new SilentServer();
        await using var client = new TestNetwork();
        var events = new RecordingEvents();

        var connection = client.Connect(mute.Address, PeerLane.Control, Samples.Unformed, events);
        using var accepted = await mute.AcceptAsync();
        connection.Close();

        Assert.Equal("closed by this node", await events.Closed);
        Assert.False(events.HasConnected);
    }

    [Fact]
    public async Task Disposing_ends_every_connection_and_frees_the_port()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        var server = Serve(inbound);
        var port = server.LocalEndPoints[0].Port;
        var client = new TestNetwork();
        var connections = new List<(IPeerConnection Connection, RecordingEvents Events)>();
        foreach (var lane in new[] { PeerLane.Control, PeerLane.Bulk })
        {
            connections.Add(await ConnectAsync(client, AddressOf(server), lane));
        }

        using var outsider = await RawPeer.DialAsync(server);
        await client.DisposeAsync();
        await server.DisposeAsync();

        // Both disposals wait for the last callback, so nothing is left to wait for here.
        Assert.All(connections, entry => Assert.True(entry.Events.HasClosed));
        Assert.All(connections, entry => Assert.False(entry.Connection.TrySend(GroupId.Zero, Ping)));
        Assert.Equal(0, client.HeldConnections + server.HeldConnections);
        Assert.Empty(await outsider.ReadToEndAsync());
        await using var next = new TestNetwork();
        next.Listen("127.0.0.1", port, inbound);
    }

    [Fact]
    public async Task A_peer_that_greets_but_never_ends_the_handshake_of_Akka_does_not_count_as_connected()
    {
        using var server = new SilentServer();
        await using var client = new TestNetwork(
            TestNetwork.OptionsWith(settings => settings with { HandshakeTimeout = TimeSpan.FromSeconds(2) }));
        var events = new RecordingEvents();
        client.Connect(server.Address, PeerLane.Control, Samples.HelloOf(Samples.Host2), events);
        using var peer = await server.AcceptAsync();

        await peer.SendAsync(Samples.GreetingOf(Samples.Formed, PeerLane.Control));

        await events.Closed;
        Assert.False(events.HasConnected);
    }

    [Fact]
    public async Task Closed_connections_are_released()
    {
        await using var server = Serve(new RecordingPeers(Samples.Formed));
        await using var client = new TestNetwork();
        for (var i = 0; i < 10; i++)
        {
            var (connection, events) = await ConnectAsync(client, AddressOf(server));
            connection.Close();
            await events.Closed;
        }

        // The server is still closing its last connections.
        Assert.True(SpinWait.SpinUntil(() => client.HeldConnections + server.HeldConnections == 0, RecordingPeers.Deadline));
    }

    [Fact]
    public async Task Connect_and_Listen_fail_after_disposal()
    {
        var client = new TestNetwork();
        await client.DisposeAsync();
        var events = new RecordingEvents();

        client.Connect("localhost:3700", PeerLane.Control, Samples.Unformed, events);

        Assert.Equal("this node is stopping", await events.Closed);
        Assert.Throws<ObjectDisposedException>(() => client.Listen("127.0.0.1", 0, new RecordingPeers(Samples.Formed)));
    }

    [Fact]
    public async Task Many_threads_may_send_on_one_connection()
    {
        const int Senders = 4;
        const int Each = 500;
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = Serve(inbound);
        await using var client = new TestNetwork();
        var (connection, _) = await ConnectAsync(client, AddressOf(server));

        var sending = Enumerable.Range(0, Senders).Select(sender => Task.Run(() =>
        {
            for (var i = 0; i < Each; i++)
            {
                Assert.True(connection.TrySend(new GroupId((uint)sender), new ReadIndexRequest(new Term(7), i)));
            }
        }));
        await Task.WhenAll(sending);

        var next = new long[Senders];
        for (var i = 0; i < Senders * Each; i++)
        {
            var (_, group, message) = await inbound.NextMessage();
            Assert.Equal(next[group.Value]++, ((ReadIndexRequest)message).ReadId);
        }
    }

    private static TestNetwork Serve(IInboundPeers inbound)
    {
        var network = new TestNetwork();
        network.Listen("127.0.0.1", 0, inbound);
        return network;
    }

    private static string AddressOf(TestNetwork network) => network.LocalEndPoints[0].ToString();

    private static async Task<(IPeerConnection Connection, RecordingEvents Events)> ConnectAsync(
        TestNetwork client, string address, PeerLane lane = PeerLane.Control)
    {
        var events = new RecordingEvents();
        var connection = client.Connect(address, lane, Samples.HelloOf(Samples.Host2), events);
        await events.Connected;
        return (connection, events);
    }

    private static bool HasIPv6Loopback()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
