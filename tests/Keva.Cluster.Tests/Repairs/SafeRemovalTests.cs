using System.Text.Json;
using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Released;
using Keva.Store.Commands;
using Xunit.Abstractions;

namespace Keva.Cluster.Tests.Repairs;

/// <summary>A removal takes no group's majority, and its answer is true.</summary>
public sealed class SafeRemovalTests(ITestOutputHelper output)
{
    private const string WithoutPossibleVoters = Releases.Release0_4;

    [Fact]
    public async Task A_removal_that_takes_effect_after_a_lost_quorum_is_not_reported_as_refused()
    {
        await using var cluster =
            await ClusterUnderTest.StartAsync(output, size: 4, settings: [.. ElectionTimeouts.Quick, NotUpgraded.Setting]);
        var leader = await cluster.LeaderAsync();
        var others = cluster.AllBut(leader);
        Array.ForEach(others[1..], node => node.Pause());

        var answer = await RemoveAsync(leader, others[0]);

        Array.ForEach(others[1..], node => node.Resume());
        await leader.WriteToAllAsync(["after-"]);
        var isMember = (await leader.Client.ClusterAsync()).Names.Contains(others[0].Name, StringComparer.Ordinal);
        Assert.True(isMember || answer.Code == "outcome_unknown", answer.ToString());
    }

    [Fact]
    public async Task Every_part_has_a_majority_after_a_spread_races_with_two_member_removals()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 6);
        var nodes = cluster.Nodes;
        await Task.WhenAll(nodes[..3].Select(node => node.WaitUntilMembersServeAsync()));
        await nodes[0].DoAsync("cluster", "upgrade");

        var answers = await Task.WhenAll(
            nodes[0].Client.SendAsync(HttpMethod.Put, "/v1/spread", "{}"u8.ToArray()),
            RemoveAsync(nodes[1], nodes[4]),
            RemoveAsync(nodes[2], nodes[5]));

        output.WriteLine(string.Join('\n', answers.AsEnumerable()));
        await nodes[0].WaitForEndOfMoveAsync();
        await nodes[0].WriteToAllAsync(Enumerable.Range(0, 30).Select(number => $"key-{number}-"));
        Assert.DoesNotContain(await nodes[0].SpacesAsync(), part => part.TryGetProperty("lost", out _));
    }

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
    public Task A_removal_protects_spaces_while_a_member_runs_the_previous_release() =>
        RemoveBesideAsync(Releases.Neighbour, blocksUpgrade: Releases.NeighbourCommandVersion < CommandVersions.Latest);

    [FactIfCommit(WithoutPossibleVoters)]
    [Trait(Tier.Name, Tier.Release)]
    public Task A_removal_moves_replicas_while_a_member_is_too_old_to_record_possible_voters() =>
        RemoveBesideAsync(WithoutPossibleVoters, blocksUpgrade: true);

    private async Task RemoveBesideAsync(string release, bool blocksUpgrade)
    {
        var before = await Releases.ProgramOfAsync(release);
        await using var cluster = new ClusterUnderTest(output, size: 6, settings: ElectionTimeouts.Quick);
        var nodes = cluster.Nodes;
        nodes[1].Program = before;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await cluster.CreateSpacesAsync("a/");
        await cluster.MakeLeaderAsync(nodes[0]);
        var upgrade = await nodes[0].OperateAsync("cluster", "upgrade");
        Assert.Equal(blocksUpgrade, upgrade.Errors.Contains(nodes[1].Name, StringComparison.Ordinal));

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

    private static Task<Answer> RemoveAsync(NodeUnderTest asked, NodeUnderTest member) => asked.Client.SendAsync(
        HttpMethod.Post, "/v1/cluster/remove", JsonSerializer.SerializeToUtf8Bytes(new { member = member.Name, force = true }));
}
