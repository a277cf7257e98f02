using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Repairs;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>When a command has ended, its change has reached all healthy nodes. So these tests wait for nothing between steps.</summary>
public sealed class CommandPropagationTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_command_that_changes_groups_returns_only_when_all_replicas_serve()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4);
        var node = cluster.Nodes[0];
        await node.WriteToAllAsync(["b/", "c/"]);

        Assert.True((await node.Client.SendAsync(HttpMethod.Put, "/v1/spaces/a/")).IsSuccess);
        await AssertAllServeAsync(cluster, "a/");
        var (advice, mayGoOn) = await cluster.AllBut(await cluster.ReplicasOfAsync("a/"))[0].StatusAdviceAsync();
        Assert.True(mayGoOn, advice.ToString());

        Assert.True((await node.Client.SendAsync(HttpMethod.Delete, "/v1/spaces/a/")).IsSuccess);
        await AssertAllServeAsync(cluster);

        await node.DoAsync("space", "create", "b/", "--move-keys");
        await AssertAllServeAsync(cluster, "b/");

        var replicas = await cluster.ReplicasOfAsync("b/");
        await node.DoAsync("space", "move", "b/", "--from", replicas[2].Name, "--to", cluster.AllBut(replicas)[0].Name);
        await AssertAllServeAsync(cluster, "b/");

        await node.DoAsync("spread", "c/", "--parts", "2", "--yes");
        await AssertAllServeAsync(cluster, "b/", "part:0", "part:1");
    }

    [Fact]
    public async Task A_repair_ends_only_when_the_lost_replicas_are_replaced()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, ElectionTimeouts.Quick);
        await cluster.CreateSpacesAsync("a/");
        await cluster.Nodes[0].WriteToAllAsync(["a/"]);
        var lost = (await cluster.ReplicasOfAsync("a/"))[..2];
        var survivors = cluster.AllBut(lost);
        await survivors[0].KillAndDetectAsync(lost);

        await survivors.RepairAsync();

        await AssertAllServeAsync(cluster, "a/");
        Assert.Equal(3, (await survivors[0].SpacesAsync())[0].GetProperty("members").GetArrayLength());
    }

    [FactOnLinux]
    public async Task A_command_succeeds_while_a_node_hangs_and_names_the_replica_that_does_not_serve()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var leader = await cluster.LeaderAsync();
        await leader.DoAsync("space", "create", "a/");
        var leaderOfSpace = cluster[(await leader.SpacesAsync())[0].GetProperty("leader").GetString()!];
        var hung = cluster.AllBut(leader, leaderOfSpace)[0];

        hung.Pause();
        var result = await leader.OperateAsync("space", "create", "a/");

        Assert.Equal(0, result.ExitCode);
        Assert.Contains(hung.Name, result.Errors, StringComparison.Ordinal);
    }

    private static Task AssertAllServeAsync(ClusterUnderTest cluster, params string[] groups) => Task.WhenAll(
        cluster.Running.Select(async node =>
        {
            var spaces = await node.SpacesAsync();
            Assert.Equal(groups, spaces.Select(space => space.GetProperty("prefix").GetString()));
            Assert.All(spaces, space => Assert.Empty(ReportedAdvice.TextsOf(space.GetProperty("health"), "problems")));
            Assert.All(spaces, space => Assert.True(space.TryGetProperty("keys", out _) && !space.TryGetProperty("moving_to", out _)));
            Assert.False(await node.IsMovingAsync());
        }));
}
