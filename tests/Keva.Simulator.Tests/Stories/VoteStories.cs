using Keva.Node.Gateway;
using Keva.Node.Health;
using Keva.Node.Membership.Votes;
using Keva.Raft;
using Keva.Simulator.Plans;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>Votes go to the nodes that run.</summary>
public sealed class VoteStories
{
    private static readonly ClusterShape WithOneLearner = new(Joiners: 1) { Settings = ["membership.voters=3"] };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Two_rollouts_under_new_names_need_no_operator(bool kills) => Story.Run(
        new(Joiners: 6),
        cluster =>
        {
            var clients = cluster.StartClients();
            foreach (var (old, successor) in cluster.Nodes.Concat(cluster.Joiners).Zip(cluster.Joiners))
            {
                successor.Join(old);
                successor.WaitUntilReady();
                Action end = kills ? old.Crash : old.Stop;
                end();
            }

            cluster.WaitUntil("three nodes vote", () => cluster.Running.All(node => node.View.Health is { Voters: 3, Spare: 1 }));
            Assert.Equal(9, cluster.Leader.View.Members.Count);
            cluster.CrashAndDetect(cluster.Leader);
            clients.AssertConsistent();
        });

    [Theory]
    [InlineData("abcabc", "membership.leader-zones=a")]
    [InlineData("aabbcaabbc", "membership.leader-zones=a")]
    [InlineData("abcbbc", "membership.dead-server-cleanup=1m")]
    public void After_a_rollout_over_three_zones_all_new_nodes_vote(string zones, string setting)
    {
        var nodes = zones.Length / 2;
        var plan = SimulationPlan.OfScript(nodes, nodes, DefaultSettings.With([setting, $"membership.voters={nodes}"]));
        Story.RunPlan(plan with { Zones = zones }, cluster =>
        {
            foreach (var (old, successor) in cluster.Nodes.Zip(cluster.Joiners))
            {
                successor.Join(old);
                successor.WaitUntilReady();
                old.Stop();
            }

            cluster.WaitUntil("all new nodes vote", () => cluster.Joiners.All(node => node.View.Health.Serving == nodes));
        });
    }

    [Fact]
    public void A_stopping_voter_waits_for_a_node_that_is_still_joining() => Story.Run(WithOneLearner, cluster =>
    {
        var old = cluster.Follower;
        var successor = cluster.Joiners[0];
        successor.Join(old);
        cluster.WaitUntil("the old node knows the new one", () => old.StatusOf(successor) == MemberStatus.Up);

        old.Stop();

        var voters = cluster.Simulated.Rules.Raft.Configurations.Committed!.Voters;
        Assert.Contains(successor.Machine.Node, voters);
        Assert.DoesNotContain(old.Machine.Node, voters);
    });

    [Fact]
    public void A_learner_that_stops_together_with_the_voters_is_not_left_with_a_vote() => Story.Run(
        WithOneLearner with { Joiners = 4 },
        cluster =>
        {
            ScriptedNode[] old = [.. cluster.Nodes, JoinLearner(cluster)];
            Array.ForEach(cluster.Joiners[1..], node => node.Join(old[0]));
            cluster.WaitUntilReady();

            cluster.Do(() => Array.ForEach(old, node => cluster.Simulated.Stop(node.Machine)));

            cluster.WaitUntil("the old nodes have ended", () => !old.Any(node => node.IsRunning));
            var voters = cluster.Simulated.Rules.Raft.Configurations.Committed!.Voters;
            Assert.Equal(cluster.Joiners[1..].Select(node => node.Machine.Node).Order(), voters);
        });

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void Restarts_without_learners_change_no_vote_and_wait_for_nothing(int nodes) => Story.Run(new(nodes), cluster =>
    {
        cluster.Simulated.ChangeBegun = change => Assert.False(change.After.IsJoint);
        foreach (var node in cluster.Nodes)
        {
            var began = cluster.Now;
            node.Stop();
            Assert.True(cluster.Now - began < OrderlyStop.MaxWaitForSuccessor / 2);
            cluster.Wait(2 * VoteSuccession.MaxAbsence);
            node.Start();
            node.WaitUntilReady();
        }
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_rolling_restart_the_same_nodes_vote_and_need_no_learner(bool kills) => Story.Run(
        WithOneLearner with { Joiners = 2 },
        cluster =>
        {
            Array.ForEach(cluster.Joiners, node => node.Join(cluster.Nodes[0]));
            cluster.WaitUntilReady();
            cluster.Wait(TimeSpan.FromSeconds(1));
            foreach (var node in cluster.Nodes)
            {
                Action end = kills ? node.Crash : node.Stop;
                end();
                cluster.WaitUntil($"{node} has lost its vote", () => !VotersOf(cluster).Contains(node.Machine.Node));
                node.Start();
                node.WaitUntilReady();
            }

            cluster.Wait(TimeSpan.FromSeconds(3));
            cluster.Crash(cluster.Joiners);

            Assert.Equal(cluster.Nodes.Select(node => node.Machine.Node).Order(), VotersOf(cluster));
            cluster.Nodes[0].SetWhenServed("a", "1");
        });

    [Fact]
    public void A_voter_gets_its_vote_back_although_all_nodes_have_restarted_since() => Story.Run(WithOneLearner, cluster =>
    {
        JoinLearner(cluster);
        cluster.Wait(TimeSpan.FromSeconds(1));
        var voter = cluster.Nodes[0];
        voter.Stop();
        var others = cluster.Running;
        cluster.Crash(others);
        cluster.Start(others);
        cluster.WaitUntilReady();
        Assert.DoesNotContain(voter.Machine.Node, VotersOf(cluster));

        voter.Start();

        cluster.WaitUntil("the founders vote", () => cluster.Nodes.All(node => VotersOf(cluster).Contains(node.Machine.Node)));
    });

    [Fact]
    public void Status_explains_a_lost_vote_and_says_how_to_remove_the_member() => Story.Run(WithOneLearner, cluster =>
    {
        var learner = JoinLearner(cluster);
        var old = cluster.Follower;

        old.Crash();

        cluster.WaitUntil("the vote has moved", () => learner.View.Health.Spare == 1 && learner.View.Health.Serving == 3
            && learner.View.FindMember(old.Machine.Node)!.Role == MemberRole.Learner);
        Assert.Contains($"its vote went to {learner.Name}", learner.View.FindMember(old.Machine.Node)!.LostVote, StringComparison.Ordinal);
        var advice = new HealthAdvice(learner.Status.Overall);
        Assert.EndsWith($"keva cluster down {old.Name}", advice.Steps.Last(), StringComparison.Ordinal);
    });

    [Fact]
    public void A_demoted_voter_stays_a_member_if_the_leader_crashes_in_mid_swap() => Story.Run(
        new(Nodes: 5, Joiners: 1),
        cluster =>
        {
            JoinLearner(cluster);
            var leader = cluster.Leader;
            var old = cluster.Follower;
            old.Crash();

            CrashInMidChange(cluster, leader);

            cluster.WaitUntil("the swap has ended", () => cluster.Running.All(node => !node.Process.Core.Configuration.IsJoint));
            Assert.Contains(old.Machine.Node, cluster.Leader.Process.Core.Configuration.Learners);
        });

    [Fact]
    public void A_removal_ends_if_the_leader_crashes_in_mid_change() => Story.Run(new(Nodes: 5), cluster =>
    {
        var leader = cluster.Leader;
        var asked = cluster.Follower;
        var removed = cluster.AllBut(leader, asked)[0];
        List<KevaFailure?> answers = [];
        cluster.Do(() => asked.Process.Remove(new(removed.Name, OnlyIfFailed: false, Force: true), ended => answers.Add(ended.Failure)));

        CrashInMidChange(cluster, leader);

        cluster.WaitUntil("the removal is answered", () => answers.Count > 0);
        Assert.Null(answers[0]);
        Assert.Null(asked.Process.Core.Configuration.Find(removed.Machine.Node));
    });

    private static NodeId[] VotersOf(ScriptedCluster cluster) => [.. cluster.Simulated.Rules.Raft.Configurations.Committed!.Voters];

    private static ScriptedNode JoinLearner(ScriptedCluster cluster)
    {
        var learner = cluster.Joiners[0];
        learner.Join(cluster.Nodes[0]);
        learner.WaitUntilReady();
        return learner;
    }

    /// <summary>Crashes the leader when all running nodes have the joint configuration, and nobody has the final one.</summary>
    private static void CrashInMidChange(ScriptedCluster cluster, ScriptedNode leader)
    {
        cluster.WaitUntil("the change begins", () => leader.Process.Core.Configuration.IsJoint);
        cluster.Cut(from: cluster.AllBut(leader), to: [leader]);
        cluster.WaitUntil("all nodes know the change", () => cluster.Running.All(node => node.Process.Core.Configuration.IsJoint));
        leader.Crash();
        cluster.Heal();
    }
}
