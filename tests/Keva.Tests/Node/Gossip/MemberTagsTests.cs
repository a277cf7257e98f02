using System.Net;
using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gossip;
using Keva.Node.Hosting.Settings;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Serf;
using Member = Keva.Serf.Member;

namespace Keva.Tests.Node.Gossip;

public sealed class MemberTagsTests
{
    private static readonly ClusterId Ours = new(0xc1);

    [Fact]
    public void The_tags_of_a_node_survive_a_round_trip()
    {
        var tags = MemberTags.Create(GossipWorld.SetupFor("n1", "keva", Ours), Ours, isJoining: true);

        Assert.Equal("keva/00000000000000c1", tags["cluster"]);
        Assert.Equal(
            new GossipPeer(GossipWorld.IdOf("n1"), "n1", "keva", Ours, "n1:3700", "n1:3800", "1.2.3", IsJoining: true, MemberStatus.Alive),
            MemberTags.Read(MemberOf("n1", tags)));
    }

    [Fact]
    public void A_node_without_a_cluster_advertises_only_the_cluster_name()
    {
        var tags = MemberTags.Create(GossipWorld.SetupFor("n1", "keva", ClusterId.None), ClusterId.None, isJoining: false);

        Assert.Equal("keva", tags["cluster"]);
        Assert.DoesNotContain("status", tags.Keys);
        Assert.True(MemberTags.Read(MemberOf("n1", tags))!.Cluster.IsNone);
    }

    [Theory]
    [InlineData("cluster", "")]
    [InlineData("cluster", "keva/")]
    [InlineData("cluster", "keva/0000000000000000")]
    [InlineData("cluster", "keva/c1")]
    [InlineData("cluster", "ke va/00000000000000c1")]
    [InlineData("cluster", "keva/00000000000000c1/")]
    [InlineData("id", "")]
    [InlineData("id", "0000000000000000")]
    [InlineData("id", "+00000000000000a")]
    [InlineData("keva", "nowhere")]
    [InlineData("keva", "host:0")]
    [InlineData("http", "host:99999")]
    [InlineData("http", "ho\nst:80")]
    [InlineData("vsn", "")]
    [InlineData("vsn", "1\u0000")]
    [InlineData("role", "web")]
    public void A_member_with_malformed_tags_is_not_read_as_a_Keva_node(string tag, string value)
    {
        var tags = MemberTags.Create(GossipWorld.SetupFor("n1", "keva", Ours), Ours, isJoining: false);
        tags[tag] = value;
        Assert.Null(MemberTags.Read(MemberOf("n1", tags)));
        Assert.NotNull(
            MemberTags.Read(MemberOf("n1", MemberTags.Create(GossipWorld.SetupFor("n1", "keva", Ours), Ours, isJoining: false))));
    }

    [Theory]
    [InlineData("keva", "keva", true)]
    [InlineData("keva", "keva/00000000000000c1", true)]
    [InlineData("keva", "keva/00000000000000c2", false)]
    [InlineData("keva", "other", false)]
    [InlineData("keva", "other/00000000000000c1", false)]
    [InlineData("keva", "", false)]
    [InlineData("web", "other", true)]
    [InlineData("", "", true)]
    public void Nodes_of_other_clusters_are_kept_out_and_agents_are_not(string role, string cluster, bool isIn) =>
        Assert.Equal(
            isIn, MemberTags.IsInCluster("keva", Ours, new Dictionary<string, string> { ["role"] = role, ["cluster"] = cluster }));

    [Fact]
    public void A_host_name_is_valid_as_long_as_the_gossip_tags_fit_their_size_limit()
    {
        var run = new NodeRun(new NodeId(7), 1);
        var verdicts = Enumerable.Range(150, 100).Select(length =>
        {
            var host = string.Concat(Enumerable.Repeat("abcdefghi.", 25))[..(length - 1)] + "z";
            var loaded = SettingsLoader.Load(
                new StartOptions { NodeIdentity = "n1", KevaAddress = $"{host}:3700", UserAddress = $"{host}:3800" });
            var setup = GossipWorld.SetupFor("n1", "keva", Ours) with
            {
                PeerAddress = $"{host}:3700",
                HttpAddress = $"{host}:3800",
                Version = NodeVersion.Text,
            };

            Assert.Equal(loaded.IsValid, SerfNode.ExcessOf(MemberTags.Create(setup, Ours, isJoining: false, run)) == 0);
            if (loaded.IsValid)
            {
                Assert.Equal(0, SerfNode.ExcessOf(MemberTags.Create(setup, Ours, isJoining: true, run)));
                Assert.Equal(0, SerfNode.ExcessOf(MemberTags.Create(setup, Ours, isJoining: true)));
            }

            return loaded.IsValid;
        }).ToList();

        Assert.Contains(true, verdicts);
        Assert.Contains(false, verdicts);
    }

    private static Member MemberOf(string name, IReadOnlyDictionary<string, string> tags) =>
        new(name, new IPEndPoint(IPAddress.Loopback, 3700), tags, MemberStatus.Alive);
}
