using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Failures;

/// <summary>Failure detection with real processes: how fast it is, and that it avoids false positives.</summary>
[Trait(Tier.Name, Tier.Timed)]
public sealed class NodeFailureDetectionTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>A node that loses its connection to a peer probes that peer at once.</summary>
    private static readonly TimeSpan FailureIsShown = TimeLimit.OfSeconds(3);

    /// <summary>It mostly takes six seconds.</summary>
    private static readonly TimeSpan FailureIsGossiped = TimeLimit.OfSeconds(12);

    /// <summary>How long to wait after the node resumes. Suspicion began one second into the pause and lasts three seconds.</summary>
    private static readonly TimeSpan DetectionWindow = TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Gossip_tolerates_a_two_second_pause_and_all_nodes_detect_a_killed_node()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 5, ElectionTimeouts.Quick);
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 5);
        foreach (var node in cluster.Nodes)
        {
            foreach (var other in cluster.AllBut(node))
            {
                await node.WaitForLogAsync($"Gossip: {other.Name} at ");
            }
        }

        var leader = await cluster.LeaderAsync();
        var term = (await leader.Client.ClusterAsync()).Term;
        var follower = cluster.AllBut(leader)[0];

        follower.Pause();
        var paused = Stopwatch.GetTimestamp();
        await Eventually.BecomesTrueAsync(() => Stopwatch.GetElapsedTime(paused) >= Pause, "the pause is over");
        Assert.True((await leader.Client.SetAsync("in the pause", "x")).IsSuccess);
        follower.Resume();
        var resumed = Stopwatch.GetTimestamp();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 5);
        Assert.Equal("x", (await follower.Client.GetAsync("in the pause")).Text);

        // On a busy machine, the pause may last long enough to be a failure.
        if (TimeLimit.AreEnforced)
        {
            await Eventually.BecomesTrueAsync(
                () => Stopwatch.GetElapsedTime(resumed) >= DetectionWindow, "a suspicion would have become a verdict");
            Assert.All(cluster.Nodes, node => Assert.DoesNotContain("has failed", node.Log, StringComparison.Ordinal));
            var after = await follower.Client.ClusterAsync();
            Assert.Equal((term, leader.Name), (after.Term, after.Leader));
        }

        var others = cluster.AllBut(follower);
        await follower.KillAsync();
        var killed = Stopwatch.GetTimestamp();
        await Task.WhenAll(others.Select(node => node.WaitForStatusAsync(follower.Name, "failed")));
        var shown = Stopwatch.GetElapsedTime(killed);
        var place = $"Gossip: {follower.Name} at {follower.PeerAddress}";
        await Task.WhenAll(others.Select(node => node.WaitForLogAsync($"{place} has failed", FailureIsGossiped)));
        output.WriteLine(
            $"failed to all after {shown.TotalMilliseconds:f0} ms, "
            + $"by gossip after {Stopwatch.GetElapsedTime(killed).TotalMilliseconds:f0} ms");
        Assert.True(shown <= FailureIsShown, $"it took {shown.TotalSeconds:f1} s until all showed the failure");

        follower.Start();
        await cluster.Nodes.WaitForMembersAsync(cluster.Nodes, voters: 5);
        await Task.WhenAll(others.Select(node => Eventually.BecomesTrueAsync(
            () => node.Log.Split($"{place} has failed")[^1].Contains($"{place} is alive", StringComparison.Ordinal),
            $"{node.Name} sees that {follower.Name} is back")));
    }
}
