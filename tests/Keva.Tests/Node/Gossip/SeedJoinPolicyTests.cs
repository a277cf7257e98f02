using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gossip;
using Keva.Raft;
using Keva.Serf;

namespace Keva.Tests.Node.Gossip;

/// <summary>Which seeds a node exchanges its knowledge with.</summary>
public sealed class SeedJoinPolicyTests
{
    private static readonly string[] Seeds = ["host2:3700", "host3:3700"];

    private readonly SeedJoinPolicy joining = new("host1:3700", new Random(1));

    public SeedJoinPolicyTests() => joining.SetSeeds(["host1:3700", .. Seeds]);

    private static GossipPeer Peer(ulong id) =>
        new(
            new NodeId(id),
            $"host{id}",
            "keva",
            new ClusterId(1),
            $"host{id}:3700",
            $"host{id}:3800",
            "1",
            IsJoining: false,
            MemberStatus.Alive);

    [Fact]
    public void A_node_with_live_peers_contacts_only_unknown_seeds()
    {
        Assert.Equal(Seeds, joining.Next(hasOthersAlive: false, isJoining: false, []));
        Assert.Equal(["host3:3700"], joining.Next(hasOthersAlive: true, isJoining: false, [Peer(2)]));
        Assert.Empty(joining.Next(hasOthersAlive: true, isJoining: false, [Peer(2), Peer(3)]));
    }

    [Fact]
    public void A_node_awaiting_membership_retries_all_seeds_with_backoff()
    {
        var pauses = new List<TimeSpan>();
        for (var attempt = 0; attempt < 12; attempt++)
        {
            Assert.Equal(Seeds, joining.Next(hasOthersAlive: true, isJoining: true, [Peer(2), Peer(3)]));
            pauses.Add(joining.NextBackoff());
        }

        Assert.InRange(pauses[0], TimeSpan.FromMilliseconds(250), TimeSpan.FromMilliseconds(500));
        Assert.InRange(pauses[^1], TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(30));
    }
}
