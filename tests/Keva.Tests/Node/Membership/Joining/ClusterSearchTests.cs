using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Membership.Joining;
using Keva.Raft;
using Keva.Serf;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Node.Membership.Joining;

public sealed class ClusterSearchTests
{
    private static readonly GossipPeer Self = Peer("a", cluster: 0);

    [Fact]
    public void A_node_discovers_the_existing_cluster_of_its_peers()
    {
        var search = new ClusterSearch("keva", "a", expected: 3);
        search.OnPeers([Self, Peer("b", cluster: 7), Peer("c", cluster: 7), Peer("d", cluster: 0)]);

        Assert.Equal(new ClusterId(7), search.Found);
        Assert.Empty(search.Founders);
    }

    [Theory]
    [InlineData(1, 3, false)]
    [InlineData(2, 4, false)]
    [InlineData(2, 3, true)]
    [InlineData(1, 1, true)]
    public void Forming_a_cluster_requires_a_majority_of_the_seeds(int expected, int seeds, bool forms)
    {
        var search = new ClusterSearch("keva", "a", expected) { SeedCount = seeds };
        search.OnPeers([Self, Peer("b", cluster: 0)]);

        Assert.Equal(forms, search.Founders.Count > 0);
    }

    [Fact]
    public void A_node_joins_neither_of_two_clusters_with_the_same_name()
    {
        var search = new ClusterSearch("keva", "a", expected: 0);
        search.OnPeers([Self, Peer("b", cluster: 7), Peer("c", cluster: 8)]);

        Assert.True(search.Found.IsNone);
        Assert.Contains("2 different clusters", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Discovery_ignores_failed_nodes_and_clusters_of_another_name()
    {
        var search = new ClusterSearch("keva", "a", expected: 0);
        search.OnPeers(
            [Self, Peer("b", cluster: 7) with { ClusterName = "other" }, Peer("c", cluster: 8) with { Status = GossipStatus.Failed }]);

        Assert.True(search.Found.IsNone);
        Assert.Contains("no other node was found yet", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_finds_no_cluster_does_not_advise_founding_a_new_cluster()
    {
        var search = new ClusterSearch("keva", "a", expected: 0);
        search.OnPeers([Self, Peer("b", cluster: 0)]);

        Assert.Contains("start a member of the cluster", search.Obstacle, StringComparison.Ordinal);
        Assert.DoesNotContain("without --join", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_adopts_the_cluster_name_of_its_seeds_unless_a_name_is_configured()
    {
        var search = new ClusterSearch("keva", "a", expected: 3, adoptsName: true);
        search.OnPeers([Self, Peer("b", cluster: 0)], "orders");
        Assert.Equal("orders", search.AdoptedName);

        var given = new ClusterSearch("keva", "a", expected: 0);
        given.OnPeers([Self], "orders");
        Assert.Null(given.AdoptedName);
        Assert.Contains("in the cluster 'orders', and this node was given the name 'keva'", given.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_without_a_cluster_name_does_not_choose_among_several_clusters()
    {
        var search = new ClusterSearch("keva", "a", expected: 0, adoptsName: true);
        search.OnPeers([Self, Peer("b", cluster: 7)], "orders");
        Assert.Equal((ClusterId.None, null), (search.Found, search.AdoptedName));
        Assert.Contains("2 clusters (keva, orders)", search.Obstacle, StringComparison.Ordinal);

        search.OnPeers([Self], "billing", "orders");
        Assert.Null(search.AdoptedName);
    }

    [Fact]
    public void No_cluster_forms_before_the_expected_number_of_nodes_is_present()
    {
        var search = new ClusterSearch("keva", "a", expected: 3);
        search.OnPeers([Self, Peer("b", cluster: 0)]);

        Assert.Empty(search.Founders);
        Assert.Contains("2 of the 3", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failed_node_remains_a_founder_until_it_leaves()
    {
        var search = new ClusterSearch("keva", "b", expected: 2);
        var others = new[] { Peer("b", cluster: 0), Peer("c", cluster: 0) };
        search.OnPeers([Peer("a", cluster: 0) with { Status = GossipStatus.Failed }, .. others]);
        Assert.Equal(["a", "b"], search.Founders.Select(founder => founder.Name));
        Assert.Contains("keva force-leave a", search.Obstacle, StringComparison.Ordinal);

        search.OnPeers([Peer("a", cluster: 0) with { Status = GossipStatus.Left }, .. others]);
        Assert.Equal(["b", "c"], search.Founders.Select(founder => founder.Name));
    }

    [Fact]
    public void A_node_stops_being_a_founder_when_nodes_with_earlier_names_appear()
    {
        var search = new ClusterSearch("keva", "d", expected: 2);
        search.OnPeers([Peer("c", cluster: 0), Peer("d", cluster: 0)]);
        Assert.Equal(["c", "d"], search.Founders.Select(founder => founder.Name));

        search.OnPeers([Peer("b", cluster: 0), Peer("c", cluster: 0), Peer("d", cluster: 0)]);
        Assert.Empty(search.Founders);
    }

    [Fact]
    public void The_first_nodes_by_name_are_the_founders_and_other_nodes_wait()
    {
        GossipPeer[] all = [Self, Peer("b", cluster: 0), Peer("c", cluster: 0), Peer("d", cluster: 0)];
        var first = new ClusterSearch("keva", "a", expected: 3);
        var last = new ClusterSearch("keva", "d", expected: 3);
        first.OnPeers(all);
        last.OnPeers(all);

        Assert.Equal(["a", "b", "c"], first.Founders.Select(founder => founder.Name));
        Assert.Empty(last.Founders);
    }

    private static GossipPeer Peer(string name, ulong cluster) => new(
        new NodeId(name[0]),
        name,
        "keva",
        new ClusterId(cluster),
        $"{name}:3700",
        $"{name}:3800",
        "1",
        IsJoining: cluster == 0,
        GossipStatus.Alive);
}
