using Keva.Node.Contracts;
using Keva.Node.Membership.Joining;
using Keva.Raft;

namespace Keva.Tests.Node.Membership.Joining;

public sealed class ClusterFormationTests
{
    private static readonly string[] Listed = ["host1", "host2", "host3"];

    private static PeerHello New(string name, ulong id, string cluster = "test") =>
        new(cluster, ClusterId.None, new NodeId(id), name, $"{name}:3700", $"{name}:3800", "1.0", null);

    private static PeerHello Member(string name, ulong id, FormedCluster formed) =>
        New(name, id) with { Cluster = formed.Cluster, FirstConfiguration = formed.Configuration };

    [Fact]
    public void A_node_that_is_listed_alone_forms_a_cluster_at_once()
    {
        var formation = new ClusterFormation(New("host1", 1), ["host1"]);

        Assert.Equal(new NodeId(1), Assert.Single(formation.Formed!.Configuration.Voters));
    }

    [Theory]
    [InlineData(17, 17, 17)]
    [InlineData(17, 16, 16)]
    [InlineData(16, 15, 15)]
    [InlineData(99, 99, 17)]
    public void All_founders_form_the_cluster_at_the_lowest_wanted_command_version(int thirdReads, int thirdWants, int expected)
    {
        PeerHello[] founders =
        [
            New("host1", 1) with { CommandVersion = 17, WantedCommandVersion = 17 },
            New("host2", 2) with { CommandVersion = 17, WantedCommandVersion = 17 },
            New("host3", 3) with { CommandVersion = thirdReads, WantedCommandVersion = thirdWants },
        ];

        Assert.All(founders, self =>
        {
            var formation = new ClusterFormation(self, Listed);
            Array.ForEach(founders, other => formation.OnMet(other));
            Assert.Equal(expected, formation.Formed!.Configuration.CommandVersion);
        });
    }

    [Fact]
    public void A_cluster_forms_only_after_every_listed_node_has_connected()
    {
        var formation = new ClusterFormation(New("host1", 1), Listed);

        Assert.False(formation.OnMet(New("host2", 2)));
        Assert.Equal(["host3"], formation.Missing);
        Assert.True(formation.OnMet(New("host3", 3)));
    }

    [Fact]
    public void A_founder_counts_a_peer_only_if_both_list_the_same_founders()
    {
        var set = FounderSet.Of(Listed);
        var formation = new ClusterFormation(New("host1", 1) with { FounderSet = set }, Listed);
        formation.OnMet(New("host2", 2) with { FounderSet = set });
        var host3 = New("host3", 3);

        Assert.False(formation.OnMet(host3 with { FounderSet = FounderSet.Undecided }));
        Assert.False(formation.OnMet(host3 with { FounderSet = FounderSet.Of(["host3", "host4", "host5"]) }));
        Assert.Null(formation.Formed);
        Assert.True(formation.OnMet(host3 with { FounderSet = FounderSet.Of(Listed.Reverse()) }));
    }

    [Fact]
    public void A_founder_joins_the_cluster_that_its_peer_already_belongs_to()
    {
        var formation = new ClusterFormation(New("host1", 1), Listed);
        var cluster = new ClusterId(7);

        Assert.True(formation.OnMet(New("host2", 2) with { Cluster = cluster }));
        Assert.Equal(cluster, formation.Joins);
        Assert.Null(formation.Formed);
    }

    [Fact]
    public void All_founders_form_the_same_cluster_in_any_connection_order()
    {
        PeerHello[] hellos = [New("host1", 30), New("host2", 20), New("host3", 10)];
        var outcomes = new List<FormedCluster>();
        foreach (var self in hellos)
        {
            foreach (var others in new[] { hellos, hellos.Reverse() })
            {
                var formation = new ClusterFormation(self, Listed);
                foreach (var other in others.Where(other => other != self))
                {
                    formation.OnMet(other);
                }

                outcomes.Add(formation.Formed!);
            }
        }

        Assert.All(outcomes, outcome => Assert.Equal(outcomes[0], outcome));
    }

    [Fact]
    public void Different_node_ids_yield_a_different_cluster_id()
    {
        var first = new ClusterFormation(New("host1", 1), ["host1"]).Formed!;
        var second = new ClusterFormation(New("host1", 2), ["host1"]).Formed!;

        Assert.NotEqual(first.Cluster, second.Cluster);
    }

    [Fact]
    public void A_disconnected_founder_counts_as_missing_again()
    {
        var formation = new ClusterFormation(New("host1", 1), Listed);
        formation.OnMet(New("host2", 2));
        formation.OnLost(New("host2", 2));

        Assert.False(formation.OnMet(New("host3", 3)));
        Assert.Equal(["host2"], formation.Missing);
    }

    [Fact]
    public void A_late_founder_adopts_the_configuration_of_the_formed_cluster()
    {
        var host1 = new ClusterFormation(New("host1", 1), Listed);
        host1.OnMet(New("host2", 2));
        host1.OnMet(New("host3", 3));
        var host3 = new ClusterFormation(New("host3", 3), Listed);

        Assert.True(host3.OnMet(Member("host1", 1, host1.Formed!)));
        Assert.Equal(host1.Formed, host3.Formed);
    }

    [Fact]
    public void A_wiped_node_joins_its_cluster_instead_of_forming_a_second_cluster()
    {
        var host1 = new ClusterFormation(New("host1", 1), Listed);
        host1.OnMet(New("host2", 2));
        host1.OnMet(New("host3", 3));
        var wiped = new ClusterFormation(New("host3", 99), Listed);

        Assert.True(wiped.OnMet(Member("host1", 1, host1.Formed!)));
        Assert.Null(wiped.Formed);
        Assert.Equal(host1.Formed!.Cluster, wiped.Joins);
    }

    [Fact]
    public void Two_nodes_with_the_same_id_block_cluster_formation_and_are_reported()
    {
        var formation = new ClusterFormation(New("host1", 1), Listed);
        formation.OnMet(New("host2", 7));

        Assert.False(formation.OnMet(New("host3", 7)));
        Assert.Contains("host2 and host3", formation.Obstacle, StringComparison.Ordinal);
    }

    [Fact]
    public void Unlisted_nodes_and_nodes_of_other_clusters_do_not_count_as_founders()
    {
        var formation = new ClusterFormation(New("host1", 1), ["host1", "host2"]);

        Assert.False(formation.OnMet(New("host2", 2, cluster: "other")));
        Assert.False(formation.OnMet(New("host9", 9)));
        Assert.Equal(["host2"], formation.Missing);
    }
}
