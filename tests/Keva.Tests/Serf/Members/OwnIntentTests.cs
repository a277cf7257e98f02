using System.Net;
using Keva.Serf;
using Keva.Serf.Wire;

namespace Keva.Tests.Serf.Members;

/// <summary>How a node reacts to what other nodes remember of its joins and leaves.</summary>
public sealed class OwnIntentTests
{
    private static readonly IPEndPoint Peer = new(IPAddress.Parse("10.0.0.99"), 7946);

    private readonly SerfNode node = new(
        new SerfOptions { Name = "me", Advertise = new IPEndPoint(IPAddress.Parse("10.0.0.1"), 7946), Compress = false },
        new Random(1),
        _ => { });

    public OwnIntentTests()
    {
        node.Start(TimeSpan.Zero);
        Receive(new Alive(1, "peer", [10, 0, 0, 99], 7946, [0xff, 0x80], VersionVector.Ours.ToBytes()));
        node.Drain();
    }

    // A push/pull exchange carries the time of a node's last intent, but not whether the node joined or left. A peer may have missed the
    // leave of the node's earlier run, and take that time for the time of the leave. That peer would then consider the node to be leaving
    // for as long as the node runs.
    [Fact]
    public void A_node_refutes_a_join_intent_about_itself_with_a_later_Lamport_time()
    {
        Receive(new UserMessage(SerfEncoder.Encode(new JoinIntent(9, "me"))));

        Assert.InRange(JoinTimeInGossip(), 10ul, 20ul);
    }

    private void Receive(MemberlistMessage message) => node.OnDatagram(TimeSpan.Zero, Peer, MemberlistEncoder.Encode(message));

    private ulong JoinTimeInGossip()
    {
        node.OnTimer(GossipTiming.Lan.GossipInterval);
        return node.Drain().OfType<SendDatagram>()
            .SelectMany(datagram => DatagramCodec.Open(datagram.Bytes, Keyring.Empty, out _))
            .Select(part => MemberlistDecoder.Decode(part))
            .OfType<UserMessage>()
            .Select(message => SerfDecoder.Decode(message.Content))
            .OfType<JoinIntent>()
            .Where(intent => intent.Node == "me")
            .Max(intent => intent.LamportTime);
    }
}
