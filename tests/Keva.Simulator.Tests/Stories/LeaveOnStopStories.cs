using Keva.Node.Membership.Removals;
using Keva.Node.Routing;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

public sealed class LeaveOnStopStories
{
    [Theory]
    [InlineData("membership.voters=5")]
    [InlineData("membership.voters=3")]
    public void A_rollout_moves_spread_keys_and_leaves_no_member_behind(string voters) => Run(3, voters, cluster =>
    {
        cluster.Leader.Spread("k/", parts: 3);
        cluster.Leader.Set("k/a", "1");
        foreach (var (old, successor) in cluster.Nodes.Zip(cluster.Joiners))
        {
            successor.Join(old);
            successor.WaitUntilReady();
            old.Stop();
            Assert.Null(MembersOf(cluster).Find(old.Machine.Node));
        }

        cluster.WaitUntilVotersAre(cluster.Joiners);
        cluster.Leader.WaitForWholeSpaces();
        Assert.Equal("1", cluster.Leader.GetWhenServed("k/a"));
    });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void If_all_nodes_stop_at_once_three_voters_stay_and_the_cluster_starts_again(int nodes) => Run(nodes, null, cluster =>
    {
        cluster.Leader.Set("a", "1");

        cluster.Do(() => Array.ForEach(cluster.Nodes, node => cluster.Simulated.Stop(node.Machine)));

        cluster.WaitUntil("all have stopped", () => cluster.Running.Length == 0);
        Assert.Equal(3, MembersOf(cluster).Voters.Length);
        cluster.Simulated.SeedList = () => cluster.Nodes.Select(node => node.Machine);
        Array.ForEach(cluster.Nodes, node => node.Join(node));
        cluster.WaitUntilVotersAre(cluster.Nodes);
        Assert.Equal("1", cluster.Leader.GetWhenServed("a"));
    });

    [Fact]
    public void The_leader_refuses_the_second_of_two_nodes_that_both_have_counted_four_voters() => Run(4, null, cluster =>
    {
        var request = new RemoveMember(Name: null, OnlyIfFailed: false, Force: false) { IsStopping = true, MinVoters = 3 };
        var followers = cluster.AllBut(cluster.Leader);
        List<RemovalEnded> answers = [];

        cluster.Do(() => Array.ForEach(followers[..2], node => node.Process.Remove(request, answers.Add)));

        cluster.WaitUntil("both have an answer", () => answers.Count == 2);
        Assert.Single(answers, answer => answer.Failure is null);
        Assert.Equal(3, MembersOf(cluster).Voters.Length);
    });

    [Fact]
    public void A_node_whose_replica_has_no_other_place_stays_a_member_and_is_not_marked() => Run(5, null, cluster =>
    {
        cluster.Leader.CreateSpace("s/", replicas: 5);
        cluster.Leader.WaitForWholeSpaces();

        cluster.Follower.Stop();

        Assert.Equal(5, MembersOf(cluster).Members.Length);
        Assert.Empty(cluster.Simulated.Rules.Spaces.Table.Leaving);
    });

    [Fact]
    public void A_node_that_was_killed_while_it_left_gets_replicas_again() => Run(4, null, cluster =>
    {
        cluster.Leader.Operate("the space", services => services.Layouts.MoveIntoSpaceAsync("s/", replicas: 3));
        cluster.Leader.WaitForEndOfMove();
        cluster.Leader.WaitForWholeSpaces();
        var node = cluster.ReplicasOf("s/")[0];
        cluster.Do(() => cluster.Simulated.Stop(node.Machine));
        cluster.WaitUntil("the node is leaving", () => cluster.Simulated.Rules.Spaces.Table.Leaving.Any());

        node.Crash();
        node.Start();

        cluster.Wait(TimeSpan.FromSeconds(20));
        Assert.All(cluster.Nodes, witness => Assert.Empty(witness.Process.Spaces.Table.Leaving));
    });

    [Fact]
    public void A_new_node_is_not_ready_while_a_stopped_member_keeps_its_replicas() => Run(3, null, cluster =>
    {
        cluster.Leader.Spread("k/", parts: 2);
        var old = cluster.Follower;
        var successor = cluster.Joiners[0];
        old.Stop();

        successor.Join(cluster.Leader);
        cluster.Wait(TimeSpan.FromMinutes(1));
        Assert.False(successor.IsReady);

        cluster.Leader.Down(old);
        successor.WaitUntilReady();
        Assert.All(successor.Process.Spaces.Table.All, part => Assert.True(SpaceMembers.Known(part).IsVoter(successor.Machine.Node)));
    });

    [Fact]
    public void A_node_without_a_majority_stops_within_seconds() => Run(5, null, cluster =>
    {
        var node = cluster.Follower;
        cluster.Isolate(node);
        var began = cluster.Now;

        node.Stop();

        Assert.InRange((cluster.Now - began).TotalSeconds, 0, 15);
    });

    private static ClusterConfiguration MembersOf(ScriptedCluster cluster) => cluster.Simulated.Rules.Raft.Configurations.Committed!;

    // The founders of a story have no --join, so the settings' own check would refuse them.
    private static void Run(int nodes, string? setting, Action<ScriptedCluster> script)
    {
        var settings = DefaultSettings.With(setting is null ? [] : [setting]);
        settings = settings with { Membership = settings.Membership with { LeaveOnStop = true } };
        Story.RunPlan(SimulationPlan.OfScript(nodes, joiners: 3, settings), script);
    }
}
