using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>A removal takes no group's majority, and its answer is true.</summary>
public sealed class SafeRemovalTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_drained_member_has_no_replica_and_stays_until_it_is_stopped_and_removed()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 4, settings: ElectionTimeouts.Quick);
        await cluster.CreateSpacesAsync("a/");
        var member = (await cluster.ReplicasOfAsync("a/"))[0];
        var other = cluster.AllBut(member)[0];
        await other.DoAsync("cluster", "upgrade");

        await other.DoAsync("cluster", "remove", member.Name, "--drain");

        await other.WaitForWholeSpacesAsync();
        Assert.DoesNotContain(member.Name, ReportedAdvice.TextsOf((await other.SpacesAsync())[0], "members"), StringComparer.Ordinal);
        Assert.Contains($"{member.Name} is leaving", (await other.OperateAsync("cluster", "status")).Output, StringComparison.Ordinal);
        await other.DoAsync("cluster", "remove", member.Name, "--cancel");
        Assert.Empty(ReportedAdvice.TextsOf((await other.HealthAsync()).GetProperty("spaces"), "leaving"));
        await other.DoAsync("cluster", "remove", member.Name, "--drain");
        await other.KillAndDetectAsync(member);
        await other.DoAsync("cluster", "down", member.Name);
    }

    [FactIfCommit(Releases.Neighbour)]
    public async Task A_removal_protects_spaces_while_a_member_runs_the_previous_release()
    {
        var before = await Releases.ProgramOfAsync(Releases.Neighbour);
        await using var cluster = new ClusterUnderTest(output, size: 6, settings: ElectionTimeouts.Quick);
        var nodes = cluster.Nodes;
        nodes[1].Program = before;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.CreateSpacesAsync("a/");
        await cluster.MakeLeaderAsync(nodes[0]);

        // The old node asks, and the new leader checks.
        await nodes[1].DoAsync("cluster", "remove", (await cluster.ReplicasOfAsync("a/")).Except(nodes[..2]).First().Name);
        await nodes[0].WaitForWholeSpacesAsync();
        await Eventually.BecomesTrueAsync(() => cluster.Running.Count() == 5, "the removed node ends");
        await cluster.Running.ToArray().WaitForMembersAsync([.. cluster.Running], voters: 5);
        var lost = (await cluster.ReplicasOfAsync("a/")).OrderBy(node => node == nodes[1]).Take(2).ToArray();
        await nodes[1].KillAndDetectAsync(lost);

        foreach (var asked in cluster.Running)
        {
            Assert.Contains("'a/'", (await asked.OperateAsync("cluster", "down", lost[0].Name)).Errors, StringComparison.Ordinal);
        }
    }
}
