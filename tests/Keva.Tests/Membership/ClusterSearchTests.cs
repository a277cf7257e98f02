using Keva.Node.Gossip;
using Keva.Node.Membership;
using Keva.Node.Remoting;
using Keva.Raft;
using GossipStatus = Keva.Serf.MemberStatus;

namespace Keva.Tests.Membership;

public sealed class ClusterSearchTests
{
    private static readonly GossipPeer Self = Peer("a", cluster: 0);

    [Fact]
    public void The_one_cluster_that_others_are_in_is_found()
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
    public void Only_more_than_half_of_the_seeds_form_a_cluster(int expected, int seeds, bool forms)
    {
        var search = new ClusterSearch("keva", "a", expected) { Seeds = seeds };
        search.OnPeers([Self, Peer("b", cluster: 0)]);

        Assert.Equal(forms, search.Founders.Count > 0);
    }

    [Fact]
    public void Two_clusters_of_one_name_are_no_answer()
    {
        var search = new ClusterSearch("keva", "a", expected: 0);
        search.OnPeers([Self, Peer("b", cluster: 7), Peer("c", cluster: 8)]);

        Assert.True(search.Found.IsNone);
        Assert.Contains("2 different clusters", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_cluster_of_another_name_or_of_nodes_that_are_gone_does_not_count()
    {
        var search = new ClusterSearch("keva", "a", expected: 0);
        search.OnPeers(
            [Self, Peer("b", cluster: 7) with { ClusterName = "other" }, Peer("c", cluster: 8) with { Status = GossipStatus.Failed }]);

        Assert.True(search.Found.IsNone);
        Assert.Contains("no other node was found yet", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Whoever_finds_no_cluster_is_not_told_to_begin_one_that_may_be_the_second()
    {
        var search = new ClusterSearch("keva", "a", expected: 0);
        search.OnPeers([Self, Peer("b", cluster: 0)]);

        Assert.Contains("start a member of the cluster", search.Obstacle, StringComparison.Ordinal);
        Assert.DoesNotContain("without --join", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void The_name_of_the_only_cluster_that_the_seeds_are_in_is_taken_over_if_none_was_given()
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
    public void A_node_without_a_name_for_its_cluster_joins_none_of_several()
    {
        var search = new ClusterSearch("keva", "a", expected: 0, adoptsName: true);
        search.OnPeers([Self, Peer("b", cluster: 7)], "orders");
        Assert.Equal((ClusterId.None, null), (search.Found, search.AdoptedName));
        Assert.Contains("2 clusters (keva, orders)", search.Obstacle, StringComparison.Ordinal);

        search.OnPeers([Self], "billing", "orders");
        Assert.Null(search.AdoptedName);
    }

    [Fact]
    public void Nobody_forms_a_cluster_before_as_many_are_there_as_expected()
    {
        var search = new ClusterSearch("keva", "a", expected: 3);
        search.OnPeers([Self, Peer("b", cluster: 0)]);

        Assert.Empty(search.Founders);
        Assert.Contains("2 of the 3", search.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void A_founder_that_failed_keeps_its_place_until_it_has_left()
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
    public void Who_was_a_founder_is_none_any_more_when_others_come_that_are_before_it()
    {
        var search = new ClusterSearch("keva", "d", expected: 2);
        search.OnPeers([Peer("c", cluster: 0), Peer("d", cluster: 0)]);
        Assert.Equal(["c", "d"], search.Founders.Select(founder => founder.Name));

        search.OnPeers([Peer("b", cluster: 0), Peer("c", cluster: 0), Peer("d", cluster: 0)]);
        Assert.Empty(search.Founders);
    }

    [Fact]
    public void All_choose_the_same_founders_and_who_is_none_of_them_waits()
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
