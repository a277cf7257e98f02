using System.Net;
using System.Text;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Members;

/// <summary>The operator commands that change members, and the cases in which they are refused.</summary>
public sealed class MemberCommandTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Transfer_moves_leadership_to_the_named_member_or_to_any_follower()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var first = await cluster.LeaderAsync();
        var named = cluster.AllBut(first)[1];
        var other = cluster.AllBut(first)[0];

        // Send the command to a node that is neither the old nor the new leader.
        Assert.Equal($"{named.Name} leads", await DoneAsync(other, "transfer", named.Name));
        Assert.Equal(named, await cluster.LeaderAsync());
        Assert.Equal($"{named.Name} leads", await DoneAsync(named, "transfer", named.Name));
        Assert.Equal($"{named.Name} leads", await DoneAsync(other, "transfer", named.Name));
        await DoneAsync(other, "transfer");
        Assert.NotEqual(named, await cluster.LeaderAsync());

        Assert.Contains(
            "No member is called 'nobody'; the members are host1, host2, host3",
            await RefusedAsync(other, exitCode: 4, "transfer", "nobody"),
            StringComparison.Ordinal);
        var leader = await cluster.LeaderAsync();
        var dead = cluster.AllBut(leader)[0];
        await dead.KillAsync();
        output.WriteLine($"failed after {await leader.WaitForStatusAsync(dead.Name, "failed")}");
        Assert.Contains(
            $"'{dead.Name}' cannot lead: it does not answer", await RefusedAsync(leader, "transfer", dead.Name), StringComparison.Ordinal);
        Assert.Equal(leader, await cluster.LeaderAsync());
    }

    [Fact]
    public async Task Removing_a_member_needs_confirmation_if_it_puts_the_quorum_at_risk()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, settings: ElectionTimeouts.Quick);
        var fourth = cluster.Add("host4", cluster.Nodes[0]);
        fourth.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 4);
        var leader = await cluster.LeaderAsync();
        var operated = cluster.Nodes.First(node => node != leader && node != fourth);

        // A failed node remains a member until an operator removes it.
        await fourth.KillAsync();
        await operated.WaitForStatusAsync(fourth.Name, "failed");
        Assert.Equal("no longer members: host4", await DoneAsync(operated, "down-unreachable"));
        var three = cluster.AllBut(fourth);
        await three.WaitForMembersAsync(three, voters: 3);
        Assert.Equal("no member has failed", await DoneAsync(operated, "down-unreachable"));

        var victim = three.First(node => node != leader && node != operated);
        Assert.Contains($"'{victim.Name}' answers", await RefusedAsync(operated, "down", victim.Name), StringComparison.Ordinal);
        Assert.Contains(
            $"Without '{victim.Name}' the cluster would survive no failure. Now: 3 of 3 voters serve, 2 are needed. "
            + "Afterwards: 2 of 2 voters serve, 2 are needed",
            await RefusedAsync(operated, "remove", victim.Name),
            StringComparison.Ordinal);
        await AssertRefusedAsync(operated, "remove", victim, "quorum_at_risk");
        await AssertRefusedAsync(operated, "down", victim, "member_is_up");
        await three.WaitForMembersAsync(three, voters: 3);

        Assert.Equal($"{victim.Name} is no longer a member", await DoneAsync(operated, "remove", victim.Name, "--yes"));
        var end = await victim.Process.WaitForEndAsync();
        Assert.Equal(1, end.ExitCode);
        Assert.StartsWith("keva: this node was removed from its cluster", end.ErrorLines[^1], StringComparison.Ordinal);
        NodeUnderTest[] two = [leader, operated];
        await two.WaitForMembersAsync(two, voters: 2);
        Assert.True((await operated.Client.SetAsync("by two", "x")).IsSuccess);

        // The leader can be removed like any other.
        Assert.Equal($"{leader.Name} is no longer a member", await DoneAsync(operated, "remove", leader.Name, "--yes"));
        Assert.Equal(1, (await leader.Process.WaitForEndAsync()).ExitCode);
        Assert.Equal("x", (await operated.Client.GetAsync("by two")).Text);
    }

    private static async Task<string> DoneAsync(NodeUnderTest node, params string[] command)
    {
        var result = await node.OperateAsync(["cluster", .. command]);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output.TrimEnd();
    }

    private static Task<string> RefusedAsync(NodeUnderTest node, params string[] command) => RefusedAsync(node, exitCode: 1, command);

    private static async Task<string> RefusedAsync(NodeUnderTest node, int exitCode, params string[] command)
    {
        var result = await node.OperateAsync(["cluster", .. command]);
        Assert.Equal(exitCode, result.ExitCode);
        return Assert.Single(result.ErrorLines);
    }

    private static async Task AssertRefusedAsync(NodeUnderTest node, string request, NodeUnderTest member, string code)
    {
        var answer = await node.Client.SendAsync(
            HttpMethod.Post, $"/v1/cluster/{request}", Encoding.UTF8.GetBytes($$"""{"member":"{{member.Name}}"}"""), "application/json");
        Assert.Equal(HttpStatusCode.Conflict, answer.Status);
        Assert.Equal(code, answer.Code);
    }
}
