using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Application;

/// <summary>
/// The table of Petabridge.Cmd's cluster commands in docs/applications/EMBEDDING.md. The applications make the same calls to Akka.Cluster.
/// </summary>
[Trait(Tier.Name, Tier.Release)]
public sealed class AkkaCommandTests(ITestOutputHelper output)
{
    // Keva itself downs no process during a test, and a process that is cut off keeps running.
    private static readonly string[] Patient = ["cluster.down-after=5m"];

    [Fact]
    public async Task Show_names_the_members_by_id_and_join_is_ignored_and_leave_removes_the_named_member_from_both_clusters()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, settings: []);
        var (asked, leaving) = (cluster.Nodes[0], cluster.Nodes[2]);
        Assert.True((await leaving.Client.SetAsync("a", "b")).IsSuccess);

        var members = (await asked.Client.ClusterAsync()).Members;
        Assert.Equal(members.Select(member => $"akka.tcp://keva@{member.Name}-{member.Id}:1 Up"), await ShowAsync(asked));

        await asked.Process.WriteLineAsync($"join {asked.Name}");
        await asked.WaitForLogAsync("already part of a cluster, ignoring");

        await asked.Process.WriteLineAsync($"leave {leaving.Name}");
        Assert.NotEqual(0, (await leaving.Process.WaitForEndAsync()).ExitCode);
        var staying = cluster.AllBut(leaving);
        await staying.WaitForMembersAsync(staying, voters: 2);
        await WaitUntilShowsAsync(asked, up: 2, unreachable: 0);
        Assert.Equal("b", (await asked.Client.GetAsync("a")).Text);
    }

    [Fact]
    public async Task Down_ends_a_running_process_which_stays_a_voter_and_returns_after_a_restart()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, Patient);
        var downed = await SingletonRuns.FindAsync(cluster.Nodes);
        var asked = cluster.AllBut(downed)[0];
        Assert.True((await downed.Client.SetAsync("a", "b")).IsSuccess);

        await asked.Process.WriteLineAsync($"down {downed.Name}");

        // Akka.Hosting and Keva both notice this, and each has its own exit code.
        Assert.NotEqual(0, (await downed.Process.WaitForEndAsync()).ExitCode);
        await SingletonRuns.FindAsync(cluster.AllBut(downed));
        await AssertReturnsAsync(cluster, downed);
    }

    [Fact]
    public async Task Down_unreachable_moves_the_singleton_of_a_dead_process_which_stays_a_voter()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, Patient);
        var dead = await SingletonRuns.FindAsync(cluster.Nodes);
        var asked = cluster.AllBut(dead)[0];
        Assert.True((await dead.Client.SetAsync("a", "b")).IsSuccess);
        await dead.KillAsync();
        await WaitUntilShowsAsync(asked, up: 2, unreachable: 1);

        await asked.Process.WriteLineAsync("down-unreachable");

        await WaitUntilShowsAsync(asked, up: 2, unreachable: 0);
        await SingletonRuns.FindAsync(cluster.AllBut(dead));
        await AssertReturnsAsync(cluster, dead);
        SingletonRuns.AssertNeverTwice(cluster.Nodes);
    }

    [Fact]
    public async Task A_process_that_the_majority_has_downed_during_a_partition_keeps_the_data_and_returns_after_a_restart()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, Patient, canBeCut: true);
        var cut = await SingletonRuns.FindAsync(cluster.Nodes);
        var asked = cluster.AllBut(cut)[0];
        Assert.True((await cut.Client.SetAsync("a", "b")).IsSuccess);
        cluster.Network.Isolate(cut);
        await WaitUntilShowsAsync(asked, up: 2, unreachable: 1);

        await asked.Process.WriteLineAsync("down-unreachable");

        await WaitUntilShowsAsync(asked, up: 2, unreachable: 0);
        await SingletonRuns.FindAsync(cluster.AllBut(cut));
        await SingletonRuns.FindAsync([cut]);

        cluster.Network.Heal();

        await cut.KillAsync();
        await AssertReturnsAsync(cluster, cut);
    }

    [Fact]
    public async Task A_process_that_has_downed_the_majority_during_a_partition_keeps_the_data_and_returns_after_a_restart()
    {
        await using var cluster = await ApplicationCluster.StartAsync(output, Patient, canBeCut: true);
        var home = await SingletonRuns.FindAsync(cluster.Nodes);
        var cut = cluster.AllBut(home)[0];
        Assert.True((await cut.Client.SetAsync("a", "b")).IsSuccess);
        cluster.Network.Isolate(cut);
        await WaitUntilShowsAsync(cut, up: 1, unreachable: 2);

        await cut.Process.WriteLineAsync("down-unreachable");

        await WaitUntilShowsAsync(cut, up: 1, unreachable: 0);
        await SingletonRuns.FindAsync([cut]);
        await SingletonRuns.FindAsync([home]);

        cluster.Network.Heal();

        await cut.KillAsync();
        await AssertReturnsAsync(cluster, cut);
    }

    private static async Task AssertReturnsAsync(ClusterUnderTest cluster, NodeUnderTest node)
    {
        var members = (await cluster.AllBut(node)[0].Client.ClusterAsync()).Members;
        Assert.Equal(3, members.Count(member => member.IsVoter));

        node.Start();
        await cluster.WaitUntilReadyAsync();
        await cluster.Nodes.WaitForActorClusterAsync();
        Assert.Equal("b", (await node.Client.GetAsync("a")).Text);
    }

    private static Task WaitUntilShowsAsync(NodeUnderTest node, int up, int unreachable) => Eventually.BecomesTrueAsync(
        async () => (await ShowAsync(node)).Select(line => line.Split(' ')[1]).Order(StringComparer.Ordinal)
            .SequenceEqual([.. Enumerable.Repeat("Unreachable", unreachable), .. Enumerable.Repeat("Up", up)], StringComparer.Ordinal),
        $"{node.Name} shows {up} members as up, and {unreachable} as unreachable",
        pause: Eventually.ProgramPollInterval);

    /// <summary>The address and the status of each member of the node's Akka cluster.</summary>
    private static async Task<string[]> ShowAsync(NodeUnderTest node)
    {
        const string Answer = "shown ";
        var earlier = Answers().Length;
        await node.Process.WriteLineAsync("show");
        await Eventually.BecomesTrueAsync(() => Answers().Length > earlier, $"{node.Name} shows the members");
        return Answers()[^1][Answer.Length..].Split(", ");

        string[] Answers() => [.. node.Output.Split('\n').SkipLast(1).Where(line => line.StartsWith(Answer, StringComparison.Ordinal))];
    }
}
