using Keva.Node.Gateway;
using Keva.Node.Membership.Removals;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Tests.Node.Health;
using static Keva.Tests.Node.Health.ClusterHealthModel;

namespace Keva.Tests.Node.Membership.Removals;

/// <summary>When a member may be removed from a cluster with spaces.</summary>
public sealed class RemovalTests
{
    /// <summary>The earlier voters have a majority, have none, or may have one.</summary>
    public static IEnumerable<object[]> LaggingReplicas =>
        from earlier in (int[][])[[3], [3, 1], [3, 4]]
        from isInTable in (bool[])[false, true]
        from isMoving in (bool[])[false, true]
        from hasFailed in (bool[])[false, true]
        where isInTable || isMoving
        select (object[])[earlier, isInTable, isMoving, hasFailed];

    [Theory]
    [InlineData(null, true)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void The_mark_of_an_unattended_removal_expires_unless_an_operator_has_set_it(bool? earlierIsUnattended, bool expires)
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);
        var request = new RemoveMember("host2", OnlyIfFailed: false, Force: false);

        foreach (var isUnattended in new[] { earlierIsUnattended, true }.OfType<bool>())
        {
            var step = new Removal(request with { IsUnattended = isUnattended }, default).Next(cluster.Status, cluster.Table, default);
            cluster.Apply(Assert.IsType<RemovalStep.Write>(step).Change);
        }

        Assert.Equal(expires, Assert.Single(cluster.Table.Marks).Expires);
    }

    [Fact]
    public void Even_a_forced_removal_never_breaks_the_quorum_of_a_space() => Assert.All(OverallHealthTests.RandomClusters(), one =>
    {
        var (cluster, running) = one;
        var node = running[^1];
        var isNeeded = cluster.Status.Spaces.Any(space => space.Needs(Id(node)));

        var step = Run(cluster, new RemoveMember($"host{node}", OnlyIfFailed: false, Force: true));

        Assert.False(step is RemovalStep.Remove && isNeeded);
    });

    [Fact]
    public void A_failed_node_that_a_space_needs_for_its_majority_stays_and_the_refusal_names_the_space()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3).With("b/", 1, 4, 5).Without(1, 2);

        var refusal = Assert.IsType<RemovalStep.Refuse>(Run(cluster, Down(1) with { Force = true })).Failure;

        Assert.Equal(KevaError.QuorumAtRisk, refusal.Error);
        Assert.Contains("a/", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("b/", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(["a/"], Assert.IsType<RemovalStep.Remove>(Run(cluster, Down(1) with { AbandonsSpaces = true })).SpacesAtStake);
    }

    [Fact]
    public void A_failed_node_is_removed_if_its_spaces_keep_their_majorities() =>
        Assert.IsType<RemovalStep.Remove>(Run(new ClusterHealthModel(5).With("a/", 1, 2, 3).Without(1, 4), Down(1)));

    [Fact]
    public void A_failed_node_is_not_removed_while_the_health_of_its_space_is_unknown()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3).Without(1);
        cluster.Unheard.Add("a/");

        Assert.IsType<RemovalStep.Refuse>(Run(cluster, Down(1)));
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(3, false)]
    public void A_silent_space_blocks_the_removal_of_only_its_possible_voters(int node, bool isRemoved)
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);
        cluster.Unheard.Add("a/");

        var step = Run(cluster, new RemoveMember($"host{node}", OnlyIfFailed: false, Force: true));

        Assert.Equal(isRemoved, step is RemovalStep.Remove);
    }

    [Fact]
    public void A_running_node_is_not_removed_while_the_members_of_a_space_are_unknown()
    {
        var cluster = new ClusterHealthModel(5) { IsRecovered = true }.With("a/", 1, 2, 3);
        cluster.Unheard.Add("a/");

        var step = Run(cluster, new RemoveMember("host5", OnlyIfFailed: false, Force: true));

        Assert.Equal(KevaError.ChangeUnderWay, Assert.IsType<RemovalStep.Refuse>(step).Failure.Error);
    }

    [Fact]
    public void A_second_concurrent_removal_is_refused_while_a_replica_must_move()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3);

        Assert.IsType<RemovalStep.Remove>(Run(cluster, new RemoveMember("host2", OnlyIfFailed: false, Force: true)));
        var later = Run(cluster, new RemoveMember("host3", OnlyIfFailed: false, Force: true));

        Assert.Equal(KevaError.ChangeUnderWay, Assert.IsType<RemovalStep.Refuse>(later).Failure.Error);
    }

    [Fact]
    public void One_of_two_nodes_leaves_only_after_the_space_has_shrunk_to_the_other_node()
    {
        var cluster = new ClusterHealthModel(2).With("a/", 1, 2);
        var request = new RemoveMember("host2", OnlyIfFailed: false, Force: true);

        Assert.Equal(KevaError.ChangeUnderWay, Assert.IsType<RemovalStep.Refuse>(Run(cluster, request)).Failure.Error);
        Assert.Equal([Id(1)], SpaceMembers.Wanted(cluster.Table.All[0]).Voters.ToArray());
        cluster.Apply(SpaceChanges.Settle(cluster.Table.All[0]));

        Assert.IsType<RemovalStep.Remove>(Run(cluster, request));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void An_outdated_health_report_never_permits_removing_a_voter(bool hadMajority, bool hasFailed)
    {
        var earlier = new ClusterHealthModel(5).With("a/", hadMajority ? 3 : 5, 2).Without(5);
        var cluster = new ClusterHealthModel(4) { IsRecovered = true }.With("a/", 1, 2).Without(hasFailed ? [1] : []);
        cluster.Apply(SpaceChanges.Move(cluster.Table.All[0], SpacePlacement.Configure(cluster.View, [Id(2), Id(3)])));
        cluster.Outdated["a/"] = earlier.ReportOf(earlier.Table.All[0])!;

        Assert.IsType<RemovalStep.Refuse>(Run(cluster, new RemoveMember("host1", OnlyIfFailed: hasFailed, Force: true)));
    }

    [Theory]
    [MemberData(nameof(LaggingReplicas))]
    public void A_voter_missing_from_a_lagging_report_is_not_removed(
        int[] earlier, bool isInTable, bool isMoving, bool hasFailed)
    {
        // In mid-move, the table may lack node 2, which an order in between has made a voter.
        var cluster = new ClusterHealthModel(7) { IsRecovered = true }.With("a/", isInTable ? 2 : 4, 3).Without(hasFailed ? [1, 2] : [1]);
        if (isMoving)
        {
            cluster.Apply(SpaceChanges.Move(cluster.Table.All[0], SpacePlacement.Configure(cluster.View, [Id(3)])));
        }

        cluster.Lagging["a/"] = earlier;

        var step = Run(cluster, new RemoveMember("host2", OnlyIfFailed: hasFailed, Force: true));

        // A settled table shows that node 2 has a replica, which cannot move if the node has failed or the space has no majority.
        var isStuck = !isMoving && (hasFailed || earlier.Contains(1));
        Assert.Equal(isStuck ? KevaError.QuorumAtRisk : KevaError.ChangeUnderWay, Assert.IsType<RemovalStep.Refuse>(step).Failure.Error);
        Assert.True(cluster.Status.Spaces[0].Needs(Id(2)), "the automatic removal of dead nodes would remove the voter");
    }

    [Fact]
    public void A_removal_can_abandon_a_space_with_unknown_voters_and_names_that_space()
    {
        var cluster = new ClusterHealthModel(7) { IsRecovered = true }.With("a/", 1, 2, 3).With("b/", 4, 5, 6).Without(1, 2, 7);
        cluster.Apply(SpaceChanges.Move(cluster.Table.All[0], SpacePlacement.Configure(cluster.View, [Id(2), Id(3), Id(4)])));

        Assert.IsType<RemovalStep.Refuse>(Run(cluster, Down(7)));
        Assert.Equal(["a/"], Assert.IsType<RemovalStep.Remove>(Run(cluster, Down(7) with { AbandonsSpaces = true })).SpacesAtStake);
    }

    [Fact]
    public void A_leaderless_space_with_known_voters_does_not_block_the_removal_of_other_nodes() =>
        Assert.IsType<RemovalStep.Remove>(Run(new ClusterHealthModel(7).With("a/", 1, 2, 3).Without(1, 2, 7), Down(7)));

    [Fact]
    public void A_node_without_the_space_table_refuses_removals()
    {
        var removal = new Removal(Down(1), TimeSpan.Zero);

        Assert.IsType<RemovalStep.Refuse>(removal.Next(new ClusterHealthModel(3).Without(1).Status, table: null, TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void A_removal_writes_its_mark_again_if_the_mark_has_expired()
    {
        var cluster = new ClusterHealthModel(5).With("a/", 1, 2, 3).Without(4);
        var removal = new Removal(Down(4), TimeSpan.Zero);
        RemovalStep Next() => removal.Next(cluster.Status, cluster.Table, TimeSpan.Zero);
        cluster.Apply(Assert.IsType<RemovalStep.Write>(Next()).Change);

        cluster.Apply(SpaceChanges.Unmark(Id(4)));

        cluster.Apply(Assert.IsType<RemovalStep.Write>(Next()).Change);
        Assert.IsType<RemovalStep.Remove>(Next());
    }

    private static RemoveMember Down(int number) => new($"host{number}", OnlyIfFailed: true, Force: false);

    /// <summary>Carries out the writes of a removal, and lets time pass, until the removal has decided.</summary>
    private static RemovalStep Run(ClusterHealthModel cluster, RemoveMember request)
    {
        var removal = new Removal(request, TimeSpan.Zero);
        for (var second = 0; second < 60; second++)
        {
            switch (removal.Next(cluster.Status, cluster.Table, TimeSpan.FromSeconds(second)))
            {
                case RemovalStep.Write write:
                    cluster.Apply(write.Change);
                    break;
                case not RemovalStep.Wait and var decision:
                    return decision;
            }
        }

        throw new InvalidOperationException("the removal never decides");
    }
}
