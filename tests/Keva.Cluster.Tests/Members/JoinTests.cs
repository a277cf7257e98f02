using System.Net;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Members;

/// <summary>Nodes join an existing cluster without a configuration file.</summary>
public sealed class JoinTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task A_node_that_joins_through_a_follower_becomes_a_voter_and_serves_earlier_writes()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: [.. ElectionTimeouts.Quick, "membership.voters=4"]);
        var follower = cluster.AllBut(await cluster.LeaderAsync())[0];
        Assert.True((await follower.Client.SetAsync("before", "there already")).IsSuccess);

        var joiner = cluster.Add("late", follower);
        joiner.Start();
        output.WriteLine($"a voter after {await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 4)}");
        await joiner.WaitUntilReadyAsync();
        Assert.Equal("there already", (await joiner.Client.GetAsync("before")).Text);
        Assert.Equal("there already", (await joiner.Client.GetStaleAsync("before")).Text);
        Assert.True((await joiner.Client.SetAsync("after", "through the new one")).IsSuccess);
        Assert.Equal("through the new one", (await follower.Client.GetAsync("after")).Text);

        // Once the cluster has enough voters, a new node becomes a learner. It still serves requests.
        var learner = cluster.Add("learner", joiner);
        learner.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 4);
        await learner.WaitUntilReadyAsync();
        Assert.True((await learner.Client.SetAsync("by the learner", "x")).IsSuccess);
        Assert.Equal("through the new one", (await learner.Client.GetAsync("after")).Text);
        Assert.Equal("x", (await learner.Client.GetAsync("by the learner")).Text);
        Assert.Equal("learner", (await cluster.Nodes[0].Client.ClusterAsync())["learner"].Role);

        var refused = await cluster.Nodes[0].OperateAsync("cluster", "transfer", "learner");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("'learner' cannot lead: it does not vote", Assert.Single(refused.ErrorLines), StringComparison.Ordinal);

        await joiner.KillAsync();
        joiner.Seeds = [];
        joiner.Start();
        await joiner.WaitUntilReadyAsync();
        Assert.Equal("x", (await joiner.Client.GetAsync("by the learner")).Text);
    }

    [Fact]
    public async Task A_second_node_with_the_same_name_exits_with_an_error_and_the_cluster_keeps_serving()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        await using var load = new WriteLoad("twice", cluster.Nodes);
        await load.WaitForMoreAsync(100);
        var before = await cluster.Nodes[0].Client.ClusterAsync();
        await using var watch = MembershipMonitor.ForDuplicates([.. cluster.Nodes]);
        var first = cluster.Nodes[1];
        var second = cluster.Add(first.Name, cluster.Nodes[0], cluster.Nodes[2]);
        second.Start();

        var end = await second.Process.WaitForEndAsync();
        Assert.Equal(1, end.ExitCode);
        var sentence = end.ErrorLines[^1];
        output.WriteLine(sentence);
        Assert.StartsWith("keva: ", sentence, StringComparison.Ordinal);
        Assert.Contains($"another gossip node is also called '{first.Name}', and", sentence, StringComparison.Ordinal);

        await load.WaitForMoreAsync(200);
        await load.StopAsync();
        Assert.Equal(0, load.Failures);
        foreach (var node in cluster.Running)
        {
            await load.AssertAllThereAsync(node);
        }

        await watch.AssertNoViolationAsync();
        var after = await cluster.Nodes[0].Client.ClusterAsync();
        Assert.Equal(before.Members.Select(member => member.Id), after.Members.Select(member => member.Id));
    }

    [Fact]
    public async Task A_joining_node_adopts_the_cluster_name_unless_it_has_its_own()
    {
        await using var cluster = new ClusterUnderTest(output, size: 0);
        var first = cluster.Add("first");
        var guest = cluster.Add("guest", first);
        guest.Start();
        await guest.WaitUntilNotReadyAsync("no other node was found yet");
        first.Start("cluster.name=orders");
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 2);

        await guest.StopAsync();
        guest.Seeds = [];
        guest.Start();
        await guest.WaitUntilReadyAsync();

        var outsider = cluster.Add("stranger", first);
        outsider.Start("cluster.name=billing");
        output.WriteLine(await outsider.WaitUntilNotReadyAsync("in the cluster 'orders', and this node was given the name 'billing'"));
        Assert.Equal(2, (await first.Client.ClusterAsync()).Members.Count);
    }

    [Fact]
    public async Task A_node_whose_seeds_belong_to_two_clusters_joins_neither_and_reports_why()
    {
        await using var clusters = new ClusterUnderTest(output, size: 0);
        var (one, other) = (clusters.Add("one"), clusters.Add("other"));
        clusters.StartAll();
        await clusters.WaitUntilReadyAsync();
        var undecided = clusters.Add("undecided", one, other);
        undecided.Start();
        output.WriteLine(await undecided.WaitUntilNotReadyAsync("the seeds belong to 2 different clusters"));
        Assert.Empty((await undecided.Client.ClusterAsync()).Members);
        foreach (var node in new[] { one, other })
        {
            Assert.True((await node.Client.SetAsync("still", "served")).IsSuccess);
            Assert.Single((await node.Client.ClusterAsync()).Members);
        }
    }
}
