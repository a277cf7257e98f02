using System.Diagnostics;
using System.Globalization;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Members;

/// <summary>Nodes form a cluster without a configuration file, and separate clusters must not merge.</summary>
public sealed class FormationTests(ITestOutputHelper output)
{
    /// <summary>The target is five seconds on an idle machine, but other tests may be running.</summary>
    private static readonly TimeSpan FormingLimit = TimeLimit.OfSeconds(15);

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task Five_nodes_form_one_cluster_although_each_knows_only_one_seed()
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        await using var cluster = new ClusterUnderTest(output, size: 0, ["membership.bootstrap-expect=5"]);
        AddKnowingOneOther(cluster, count: 5, new Random(seed));
        cluster.StartAll();
        await AssertOneClusterAsync(cluster, seed);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task Four_nodes_join_a_single_node_cluster_that_starts_at_the_same_time()
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        await using var cluster = new ClusterUnderTest(output, size: 0);
        cluster.Add("first");
        AddKnowingOneOther(cluster, count: 4, new Random(seed));
        cluster.StartAll();
        await AssertOneClusterAsync(cluster, seed);
    }

    [Fact]
    public async Task Three_nodes_with_the_same_seed_list_form_a_cluster_and_admit_a_fourth()
    {
        using var directory = new TemporaryDirectory();
        var first = FreePorts.NextRange(4);
        var seeds = string.Join(',', Enumerable.Range(first, 3).Select(AddressAt));

        // On one machine, each node also needs its own address.
        KevaProcess Start(int number) =>
            KevaProcess.Start(["start", "--join", seeds, "--expect", "3", "--keva-address", AddressAt(first + number)], directory.Path);
        static string AddressAt(int port) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
        static Task PrintsAsync(KevaProcess node, string text) => Eventually.BecomesTrueAsync(
            () => Task.FromResult((node.Output + node.Errors).Contains(text, StringComparison.Ordinal)), $"a node prints '{text}'");

        await using var third = Start(2);
        await PrintsAsync(third, "1 of the 3 nodes");
        await using var one = Start(0);
        await using var second = Start(1);
        await PrintsAsync(third, "Ready after");
        await using var fourth = Start(3);
        await PrintsAsync(fourth, "Ready after");

        var shown = await KevaProcess.RunAsync(AddressAt(first + 103), "cluster", "show");
        Assert.All(Enumerable.Range(first, 4), port => Assert.Contains(AddressAt(port), shown.Output, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Nodes_of_two_clusters_that_know_each_others_addresses_stay_two_clusters()
    {
        await using var clusters = new ClusterUnderTest(output, size: 0);

        // Three clusters of two nodes each. Two of the clusters have the same name. Every node gets the addresses of all nodes.
        string[] groups = ["a", "b", "c"];
        var founders = groups.Select(group => clusters.Add($"{group}1")).ToArray();
        var others = groups.Select((group, i) => clusters.Add($"{group}2", founders[i])).ToArray();
        foreach (var node in founders)
        {
            node.Start(SettingsOf(node));
        }

        await clusters.WaitUntilReadyAsync();
        foreach (var node in others)
        {
            node.Start(SettingsOf(node));
        }

        foreach (var group in groups)
        {
            var members = MembersOf(clusters, group);
            await members.WaitForMembersAsync(members, voters: 2);
            await members[1].WaitUntilReadyAsync();
            Assert.True((await members[1].Client.SetAsync("whose", group)).IsSuccess);
        }

        await using var watch = new MembershipMonitor(
            clusters.Nodes,
            (node, view) =>
                view.Names.FirstOrDefault(name => name[0] != node.Name[0]) is { } outsider ? $"the stranger {outsider}" : null);
        foreach (var node in clusters.Nodes)
        {
            await node.StopAsync();
            node.Seeds = [.. clusters.Nodes.Where(other => other != node).Select(other => other.PeerAddress)];
            node.Start(SettingsOf(node));
        }

        foreach (var group in groups)
        {
            var members = MembersOf(clusters, group);
            await members.WaitForMembersAsync(members, voters: 2);
            foreach (var node in members)
            {
                await node.WaitUntilReadyAsync();
                Assert.Equal(group, (await node.Client.GetAsync("whose")).Text);
            }
        }

        await watch.AssertNoViolationAsync();
    }

    private static string[] SettingsOf(NodeUnderTest node) => node.Name[0] == 'c' ? ["cluster.name=other"] : [];

    private static NodeUnderTest[] MembersOf(ClusterUnderTest clusters, string group) =>
        [.. clusters.Nodes.Where(node => node.Name.StartsWith(group, StringComparison.Ordinal))];

    /// <summary>
    /// Each new node gets a random earlier node as its seed, so the nodes form a tree. One more edge gives the root a seed.
    /// </summary>
    private static void AddKnowingOneOther(ClusterUnderTest cluster, int count, Random random)
    {
        var known = cluster.Nodes.ToList();
        foreach (var number in Enumerable.Range(1, count))
        {
            var node = cluster.Add(string.Create(CultureInfo.InvariantCulture, $"node{number}"));
            node.Seeds = known.Count > 0 ? [known[random.Next(known.Count)].PeerAddress] : [];
            known.Add(node);
        }

        if (cluster.Nodes.Length == count)
        {
            cluster.Nodes[0].Seeds = [cluster.Nodes[random.Next(1, count)].PeerAddress];
        }
    }

    private async Task AssertOneClusterAsync(ClusterUnderTest cluster, int seed)
    {
        var began = Stopwatch.GetTimestamp();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 5);
        await cluster.WaitUntilReadyAsync();
        var took = Stopwatch.GetElapsedTime(began);
        output.WriteLine($"one cluster of five voters after {took.TotalSeconds:f2} s");
        Assert.True(took <= FormingLimit, $"it took {took.TotalSeconds:f1} s; seed {seed}");
        Assert.True((await cluster.Nodes[1].Client.SetAsync("a", "b")).IsSuccess);
        Assert.Equal("b", (await cluster.Nodes[4].Client.GetAsync("a")).Text);
        var ids = cluster.Nodes.Select(node => node.Log.Split("cluster 'keva' (")[1][..16]).Distinct(StringComparer.Ordinal);
        Assert.Single(ids);
    }
}
