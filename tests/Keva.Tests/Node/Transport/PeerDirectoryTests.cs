using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Transport;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Node.Transport;

/// <summary>Which peers to dial, and at which addresses. This node is node 1.</summary>
public sealed class PeerDirectoryTests
{
    private readonly PeerDirectory directory = new(Id(1), "n1", new Dictionary<string, MemberAddresses>(StringComparer.Ordinal)
    {
        ["n2"] = new("file:2", "file:12"),
    });

    [Fact]
    public void A_node_dials_all_members_except_itself()
    {
        directory.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(3), MemberOf(1), MemberOf(2)]));

        Assert.Equal(["n2", "n3"], directory.Targets().Select(target => target.Name));
    }

    [Fact]
    public void A_gossiped_address_overrides_the_file_and_the_file_overrides_the_Raft_configuration()
    {
        directory.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(1), MemberOf(2), MemberOf(3)]));
        Assert.Equal(["file:2", "n3:3700"], Addresses());

        directory.SetGossip([Peer(2, "gossip:2"), Peer(3, "gossip:3")]);
        Assert.Equal(["gossip:2", "gossip:3"], Addresses());
    }

    [Fact]
    public void A_fixed_address_overrides_gossip_and_handshakes()
    {
        var listed = new Dictionary<string, MemberAddresses>(StringComparer.Ordinal) { ["n2"] = new("proxy:2", "proxy:12") };
        var behindProxies = new PeerDirectory(Id(1), "n1", listed, areListedFixed: true);
        behindProxies.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(1), MemberOf(2)]));
        behindProxies.SetGossip([Peer(2, "gossip:2")]);
        behindProxies.OnGreeting(Hello(2, "hello:2"));

        Assert.Equal("proxy:2", Assert.Single(behindProxies.Targets()).Addresses.PeerAddress);
    }

    [Fact]
    public void Repeated_gossip_does_not_override_a_newer_address()
    {
        directory.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(1), MemberOf(2)]));
        directory.SetGossip([Peer(2, "old:2")]);
        directory.OnGreeting(Hello(2, "new:2"));
        directory.SetGossip([Peer(2, "old:2")]);
        Assert.Equal(["new:2"], Addresses());

        directory.SetGossip([Peer(2, "newest:2")]);
        Assert.Equal(["newest:2"], Addresses());
    }

    [Fact]
    public void A_discovered_non_member_is_dialled_until_it_leaves_or_disconnects()
    {
        directory.SetGossip([Peer(4, "g:4")]);
        directory.OnGreeting(Hello(5, "h:5"));
        Assert.Equal([Id(4), Id(5)], directory.Targets().Select(target => target.Node));

        directory.SetGossip([Peer(4, "g:4") with { Status = GossipStatus.Left }]);
        directory.OnLost(Id(5));
        Assert.Empty(directory.Targets());
    }

    [Fact]
    public void A_connecting_node_replaces_the_member_of_the_same_name_as_dial_target()
    {
        directory.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(1), MemberOf(2)]));
        directory.OnGreeting(Hello(9, "wiped:2") with { Name = "n2" });

        Assert.Equal(new PeerTarget("n2", Id(9), new MemberAddresses("wiped:2", "http")), Assert.Single(directory.Targets()));
    }

    [Fact]
    public void Gossip_and_handshakes_cannot_rename_a_member()
    {
        directory.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(1), MemberOf(2)]));
        directory.OnGreeting(Hello(2, "liar:2") with { Name = "n9" });
        directory.SetGossip([Peer(2, "liar:2") with { Name = "n8" }]);

        Assert.Equal(["n2"], directory.Targets().Select(target => target.Name));
    }

    [Fact]
    public void The_number_of_dialled_non_members_is_limited()
    {
        directory.SetConfiguration(ClusterConfiguration.OfVoters([MemberOf(1), MemberOf(2)]));
        directory.SetGossip(
            [.. Enumerable.Range(10, 1000).Select(number => Peer(number, "anywhere:1")), Peer(3, "n3:1") with { Name = "not a name" }]);

        var names = directory.Targets().Select(target => target.Name).ToArray();
        Assert.InRange(names.Length, 50, 200);
        Assert.Contains("n2", names);
        Assert.DoesNotContain("not a name", names);
    }

    private static NodeId Id(int number) => new((ulong)number);

    private static RaftMember MemberOf(int number) => new(Id(number), $"n{number}", $"n{number}:3700", $"n{number}:3800");

    private static GossipPeer Peer(int number, string address) =>
        new(Id(number), $"n{number}", "keva", new ClusterId(1), address, "http", "1", IsJoining: false, GossipStatus.Alive);

    private static PeerHello Hello(int number, string address) =>
        new("keva", new ClusterId(1), Id(number), $"n{number}", address, "http", "1", FirstConfiguration: null);

    private IEnumerable<string> Addresses() => directory.Targets().Select(target => target.Addresses.PeerAddress);
}
