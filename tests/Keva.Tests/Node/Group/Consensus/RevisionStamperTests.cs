using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Group.Consensus;
using Keva.Raft;
using Keva.Raft.Messages;
using Keva.Store.Commands;

namespace Keva.Tests.Node.Group.Consensus;

public sealed class RevisionStamperTests
{
    [Fact]
    public void After_a_pause_the_leader_announces_its_next_revision_to_all_peers()
    {
        var time = new ManualTime();
        var received = new List<(ulong Node, long Revision)>();
        PeerConnected[] peers = [Peer(1), Peer(3)];
        var stamps = new RevisionStamper(
            new RevisionClock(time) { Features = new(HasGroups: true) },
            peers.ToDictionary(peer => peer.Peer),
            (node, reading) => received.Add((node.Value, ((RevisionReading)reading).Revision)));
        Proposal[] write = [new(default, new DeleteCommand("key"u8.ToArray()).Encode(default))];

        time.Advance(TimeSpan.FromSeconds(1));
        var preface = stamps.PrefaceOf(write);
        time.Advance(TimeSpan.FromMilliseconds(1));
        stamps.PrefaceOf(write);

        Assert.Equal(500_000, CommandCodec.ReadAdvance(preface!.Payload)?.Revision);
        Assert.Equal([(1, 500_000), (3, 500_000)], received);
    }

    private static PeerConnected Peer(ulong id) => new(new NodeId(id), "", CommandVersions.Latest);
}
