using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Members;

/// <summary>Nodes that leave their cluster permanently and are then started again.</summary>
public sealed class LeaveTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Every_member_except_the_last_can_leave_and_rejoin()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var first = await cluster.LeaderAsync();
        Assert.True((await first.Client.SetAsync("kept", "by the last")).IsSuccess);
        var refused = await first.OperateAsync("cluster", "leave");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains(
            "Now: 3 of 3 voters serve, 2 are needed. Afterwards: 2 of 2 voters serve, 2 are needed.",
            Assert.Single(refused.ErrorLines),
            StringComparison.Ordinal);

        await LeaveAsync(first);
        var two = cluster.AllBut(first);
        await two.WaitForMembersAsync(two, voters: 2);

        await two[0].WaitForLogAsync($"Members are now: {two[0].Name}, {two[1].Name}");

        var term = (await two[0].Client.ClusterAsync()).Term;
        await AssertEndsAsync(first);
        await two.WaitForMembersAsync(two, voters: 2);
        Assert.Equal(term, (await two[0].Client.ClusterAsync()).Term);

        var second = await cluster.LeaderAsync();
        await LeaveAsync(second);
        NodeUnderTest[] last = cluster.AllBut(first, second);
        await last.WaitForMembersAsync(last, voters: 1);
        var stays = await last[0].OperateAsync("cluster", "leave", "--yes");
        Assert.Equal(1, stays.ExitCode);
        output.WriteLine(Assert.Single(stays.ErrorLines));
        Assert.Equal("by the last", (await last[0].Client.GetAsync("kept")).Text);

        foreach (var leaver in new[] { first, second })
        {
            leaver.Seeds = [last[0].PeerAddress];
            leaver.Start();
        }

        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 3);
        await cluster.WaitUntilReadyAsync();
        Assert.Equal("by the last", (await first.Client.GetAsync("kept")).Text);
    }

    [Fact]
    public async Task A_node_that_left_rejoins_only_when_started_with_seeds()
    {
        await using var cluster = new ClusterUnderTest(output, size: 0);
        var first = cluster.Add("first");
        var guest = cluster.Add("guest", first);
        cluster.StartAll();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 2);
        await LeaveAsync(guest);
        NodeUnderTest[] one = [first];
        await one.WaitForMembersAsync(one, voters: 1);

        guest.Seeds = [];
        await AssertEndsAsync(guest);
        Assert.True((await first.Client.SetAsync("meanwhile", "x")).IsSuccess);
        await one.WaitForMembersAsync(one, voters: 1);

        guest.Seeds = [first.PeerAddress];
        guest.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 2);
        await guest.WaitUntilReadyAsync();
        Assert.Equal("x", (await guest.Client.GetAsync("meanwhile")).Text);
    }

    [Fact]
    public async Task A_downed_or_replaced_node_exits_when_restarted()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var witness = await cluster.LeaderAsync();
        var (replaced, lost) = (cluster.AllBut(witness)[0], cluster.AllBut(witness)[1]);
        await replaced.KillAsync();
        var successor = cluster.Add(replaced.Name, witness);
        successor.Start();
        await successor.WaitUntilReadyAsync();
        Assert.Equal(0, (await successor.StopAsync()).ExitCode);
        await AssertEndsAsync(replaced);

        successor.Start();
        await successor.WaitUntilReadyAsync();

        // A node that hangs keeps its connections open, and still counts as failed.
        lost.Pause();
        await witness.WaitForStatusAsync(lost.Name, "failed");
        var down = await witness.OperateAsync("cluster", "down", lost.Name);
        Assert.True(down.ExitCode == 0, down.Errors);
        await lost.KillAsync();
        await AssertEndsAsync(lost);
    }

    /// <summary>A former member exits with code 2, so that a service manager does not restart it and nobody waits for it.</summary>
    private static async Task AssertEndsAsync(NodeUnderTest former)
    {
        former.Start();
        var end = await former.Process.WaitForEndAsync();
        Assert.Equal(2, end.ExitCode);
        Assert.StartsWith("keva: this node is no longer a member of its cluster", end.ErrorLines[^1], StringComparison.Ordinal);
    }

    private static async Task LeaveAsync(NodeUnderTest node)
    {
        var leave = await node.OperateAsync("cluster", "leave", "--yes");
        Assert.True(leave.ExitCode == 0, leave.Errors);
        Assert.Equal(0, (await node.Process.WaitForEndAsync()).ExitCode);
    }
}
