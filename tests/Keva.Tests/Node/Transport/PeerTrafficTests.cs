using Keva.Node.Contracts;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Transport;

public sealed class PeerTrafficTests
{
    [Fact]
    public async Task Sender_and_receiver_count_the_same_bytes_under_the_name_of_their_peer()
    {
        var inbound = new RecordingPeers(Samples.Formed);
        await using var server = new TestNetwork();
        server.Listen("127.0.0.1", 0, inbound);
        await using var client = new TestNetwork();
        var connection = await ConnectAsync(client, server);
        for (var i = 1; i <= 100; i++)
        {
            Assert.True(connection.TrySend(
                GroupId.Zero,
                new AppendEntriesRequest(
                    new Term(7), Samples.Id(i, 7), new EntryBatch([Samples.Command(i + 1, 7, new byte[i * 100])]), LogIndex.Zero)));
        }

        for (var i = 0; i < 100; i++)
        {
            await inbound.NextMessage();
        }

        var sent = Assert.Single(client.Traffic.All);
        var received = Assert.Single(server.Traffic.All);
        Assert.Equal((Samples.Formed.Name, Samples.HelloOf(Samples.Host2).Name), (sent.Key, received.Key));
        Assert.True(received.Value.ReceivedBytes > 100 * 101 / 2 * 100);

        // Sent bytes are counted when the socket write completes, which may be after the other side has received them.
        var deadline = DateTime.UtcNow + RecordingPeers.Deadline;
        while (received.Value.ReceivedBytes != sent.Value.SentBytes)
        {
            Assert.True(DateTime.UtcNow < deadline, $"{sent.Value.SentBytes} sent, {received.Value.ReceivedBytes} received");
            await Task.Yield();
        }

        Assert.Equal(0, sent.Value.DroppedMessages);
    }

    [Fact]
    public async Task Messages_dropped_by_a_full_send_buffer_are_counted()
    {
        await using var server = new TestNetwork();
        server.Listen("127.0.0.1", 0, new RecordingPeers(Samples.Formed));
        await using var client = new TestNetwork(TestNetwork.OptionsWith(settings => settings with { SendBufferBytes = 1_000 }));
        var connection = await ConnectAsync(client, server);
        var message = new AppendEntriesRequest(
            new Term(7), Samples.Id(1, 7), new EntryBatch([Samples.Command(2, 7, new byte[900])]), LogIndex.Zero);
        var refused = Enumerable.Range(0, 1_000).Count(_ => !connection.TrySend(GroupId.Zero, message));
        Assert.True(refused > 0, "the buffer is small");
        Assert.Equal(refused, Assert.Single(client.Traffic.All).Value.DroppedMessages);
    }

    [Fact]
    public void The_number_of_tracked_peer_names_is_bounded()
    {
        var traffic = new PeerTraffic();
        for (var i = 0; i < 10_000; i++)
        {
            traffic.Of($"stranger {i}");
        }

        Assert.Equal(256, traffic.All.Count());
    }

    private static async Task<IPeerConnection> ConnectAsync(TestNetwork client, TestNetwork server)
    {
        var events = new RecordingEvents();
        var connection = client.Connect(server.LocalEndPoints[0].ToString(), PeerLane.Bulk, Samples.HelloOf(Samples.Host2), events);
        await events.Connected;
        return connection;
    }
}
