using System.Net;
using Keva.Serf;
using Keva.Serf.Wire;

namespace Keva.Tests.Serf.Swim;

/// <summary>What a node does when it hears things about itself and others, message by message.</summary>
public sealed class RefutationTests
{
    private static readonly IPEndPoint Peer = new(IPAddress.Parse("10.0.0.99"), 7946);

    private readonly SerfNode node = new(
        new SerfOptions { Name = "me", Advertise = new IPEndPoint(IPAddress.Parse("10.0.0.1"), 7946), Compress = false },
        new Random(1),
        _ => { });

    public RefutationTests()
    {
        node.Start(TimeSpan.Zero);
        Receive(new Alive(1, "peer", [10, 0, 0, 99], 7946, [0xff, 0x80], VersionVector.Ours.ToBytes()));
        node.Drain();
    }

    [Theory]
    [InlineData(1u)]
    [InlineData(7u)]
    public void A_suspected_node_refutes_with_a_higher_incarnation(uint accused)
    {
        Receive(new Suspect(accused, "me", "peer"));

        Assert.Equal(accused + 1, IncarnationInGossip());
        Assert.Equal(1, node.HealthScore);
    }

    [Fact]
    public void A_node_that_is_declared_dead_refutes_with_a_higher_incarnation()
    {
        Receive(new Dead(3, "me", "peer"));

        Assert.Equal(4u, IncarnationInGossip());
        Assert.Equal(MemberStatus.Alive, StatusOf("me"));
    }

    [Fact]
    public void An_accusation_of_an_earlier_incarnation_is_ignored()
    {
        Receive(new Alive(5, "peer", [10, 0, 0, 99], 7946, [0xff, 0x80], VersionVector.Ours.ToBytes()));
        Receive(new Dead(4, "peer", "other"));

        Assert.Equal(MemberStatus.Alive, StatusOf("peer"));
    }

    [Fact]
    public void A_stale_suspicion_makes_the_node_repeat_its_refutation()
    {
        Receive(new Suspect(1, "me", "peer"));
        Assert.Equal(2u, IncarnationInGossip());
        for (var i = 2; i < 10; i++)
        {
            node.OnTimer(i * GossipTiming.Lan.GossipInterval);
        }

        node.Drain();
        node.OnDatagram(10 * GossipTiming.Lan.GossipInterval, Peer, MemberlistEncoder.Encode(new Suspect(1, "me", "peer")));

        Assert.Equal(2u, IncarnationInGossip(11 * GossipTiming.Lan.GossipInterval));
    }

    [Fact]
    public void A_new_node_with_incarnation_zero_is_ignored()
    {
        Receive(new Alive(0, "new", [10, 0, 0, 5], 7946, [0xff, 0x80], VersionVector.Ours.ToBytes()));

        Assert.Equal(MemberStatus.None, StatusOf("new"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("0105")]
    [InlineData("000502020505")]
    [InlineData("060502020505")]
    public void A_node_with_invalid_protocol_versions_is_ignored(string version)
    {
        Receive(new Alive(1, "new", [10, 0, 0, 5], 7946, [0xff, 0x80], Convert.FromHexString(version)));

        Assert.Equal(MemberStatus.None, StatusOf("new"));
    }

    [Fact]
    public void An_IPv4_mapped_form_of_the_same_address_is_a_name_conflict()
    {
        byte[] mapped = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, 99];
        Receive(new Alive(2, "peer", mapped, 7946, [0xff, 0x80], VersionVector.Ours.ToBytes()));

        Assert.Equal("peer", Assert.Single(node.Drain().OfType<NameConflict>()).Name);
    }

    [Fact]
    public void A_ping_for_another_node_is_not_answered()
    {
        Receive(new Ping(1, "someone else", null, 0, ""));
        Assert.Empty(node.Drain().OfType<SendDatagram>());

        Receive(new Ping(2, "me", null, 0, ""));
        Assert.Equal(Peer, Assert.Single(node.Drain().OfType<SendDatagram>()).To);
    }

    [Fact]
    public void An_ack_goes_to_the_source_address_in_the_ping()
    {
        Receive(new Ping(9, "me", [10, 0, 0, 7], 7777, "asker"));

        var ack = Assert.Single(node.Drain().OfType<SendDatagram>());
        Assert.Equal(new IPEndPoint(IPAddress.Parse("10.0.0.7"), 7777), ack.To);
        Assert.Contains(
            DatagramCodec.Open(ack.Bytes, Keyring.Empty, out _).Select(part => MemberlistDecoder.Decode(part)),
            message => message is AckResponse { SequenceNumber: 9 });
    }

    [Fact]
    public void A_dead_member_counts_as_left_only_after_a_leave_intent()
    {
        Receive(new Alive(1, "polite", [10, 0, 0, 5], 7946, [0xff, 0x80], VersionVector.Ours.ToBytes()));
        Receive(new UserMessage(SerfEncoder.Encode(new LeaveIntent(9, "polite", Prune: false))));
        Assert.Equal(MemberStatus.Leaving, StatusOf("polite"));

        Receive(new Dead(1, "polite", "polite"));
        Receive(new Dead(1, "peer", "peer"));

        Assert.Equal(MemberStatus.Left, StatusOf("polite"));
        Assert.Equal(MemberStatus.Failed, StatusOf("peer"));
    }

    [Fact]
    public void An_event_with_the_maximum_Lamport_time_is_ignored()
    {
        Receive(new UserMessage(SerfEncoder.Encode(new UserEventMessage(ulong.MaxValue, "evil", null, Coalesce: false))));
        Assert.Empty(node.Drain().OfType<UserEventReceived>());

        node.SendEvent(TimeSpan.Zero, "good", []);
        Assert.Equal(1ul, Assert.Single(node.Drain().OfType<UserEventReceived>()).LamportTime);
    }

    [Fact]
    public void A_query_with_a_reply_address_of_a_non_member_gets_no_reply()
    {
        Receive(Query(1, [10, 0, 0, 200]));
        Assert.Empty(node.Drain().OfType<SendDatagram>());

        Receive(Query(2, [10, 0, 0, 99]));
        Assert.Equal(Peer, Assert.Single(node.Drain().OfType<SendDatagram>()).To);

        static UserMessage Query(uint id, byte[] address) => new(SerfEncoder.Encode(
            new QueryMessage(1, id, address, 7946, "peer", null, QueryMessage.AckFlag, 0, 1_000_000_000, "q", null)));
    }

    [Fact]
    public void A_node_survives_corrupted_datagrams_and_streams()
    {
        var random = new Random(5);
        var vectors = SerfVectors().ToList();
        for (var i = 0; i < 20_000; i++)
        {
            var bytes = (byte[])vectors[random.Next(vectors.Count)].Clone();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            var now = TimeSpan.FromMilliseconds(i);
            if (random.Next(4) == 0)
            {
                node.OnStreamData(now, node.AcceptStream(now), bytes);
            }
            else
            {
                node.OnDatagram(now, Peer, bytes);
            }

            node.OnTimer(now);
            node.Drain();
        }

        Assert.Equal(MemberStatus.Alive, StatusOf("me"));
        Assert.False(node.IsStopped);

        // Strip the checksum, so that damaged bytes reach the decoder.
        static IEnumerable<byte[]> SerfVectors() => Wire.SerfVector.All.Values
            .Where(vector => vector.Key is null && vector.Transport != "unit-lzw")
            .Select(vector => vector.Bytes[0] == (byte)MessageType.HasCrc ? vector.Bytes[5..] : vector.Bytes);
    }

    private void Receive(MemberlistMessage message) => node.OnDatagram(TimeSpan.Zero, Peer, MemberlistEncoder.Encode(message));

    private MemberStatus StatusOf(string name) => node.Members.SingleOrDefault(member => member.Name == name)?.Status ?? MemberStatus.None;

    /// <summary>The incarnation that the node next gossips about itself. The message may also be piggybacked on a ping.</summary>
    private uint IncarnationInGossip(TimeSpan? at = null)
    {
        node.OnTimer(at ?? GossipTiming.Lan.GossipInterval);
        return node.Drain().OfType<SendDatagram>()
            .SelectMany(datagram => DatagramCodec.Open(datagram.Bytes, Keyring.Empty, out _))
            .Select(part => MemberlistDecoder.Decode(part))
            .OfType<Alive>()
            .Where(alive => alive.Node == "me")
            .Select(alive => alive.Incarnation)
            .Distinct()
            .Single();
    }
}
