using Keva.Node.Gossip;
using Keva.Node.Platform.Gossip;
using Keva.Node.Remoting;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;

namespace Keva.Tests.Gossip;

/// <summary>Which seeds a node exchanges its knowledge with.</summary>
public sealed class SeedJoiningTests
{
    private static readonly string[] Seeds = ["host2:3700", "host3:3700"];

    private readonly SeedJoining joining = new("host1:3700", new Random(1));

    public SeedJoiningTests() => joining.Use(["host1:3700", .. Seeds]);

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
    public void A_node_alone_joins_all_seeds_and_later_only_those_that_it_does_not_know()
    {
        Assert.Equal(Seeds, joining.Next(hasOthersAlive: false, isAsking: false, []));
        Assert.Equal(["host3:3700"], joining.Next(hasOthersAlive: true, isAsking: false, [Peer(2)]));
        Assert.Empty(joining.Next(hasOthersAlive: true, isAsking: false, [Peer(2), Peer(3)]));
    }

    [Fact]
    public void A_node_that_asks_to_become_a_member_joins_all_seeds_until_it_is_one_and_ever_more_rarely()
    {
        var pauses = new List<TimeSpan>();
        for (var attempt = 0; attempt < 12; attempt++)
        {
            Assert.Equal(Seeds, joining.Next(hasOthersAlive: true, isAsking: true, [Peer(2), Peer(3)]));
            pauses.Add(joining.Pause());
        }

        Assert.InRange(pauses[0], TimeSpan.FromMilliseconds(250), TimeSpan.FromMilliseconds(500));
        Assert.InRange(pauses[^1], TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(30));
    }
}
