using System.Diagnostics;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Operations;

/// <summary>Nodes that are told to stop.</summary>
public sealed class StopTests(ITestOutputHelper output)
{
    private static readonly TimeSpan StopLimit = TimeLimit.OfSeconds(5);
    private static readonly TimeSpan HandoverLimit = TimeLimit.OfSeconds(1);

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task A_stopping_leader_hands_over_without_a_failed_write()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var leader = await cluster.LeaderAsync();
        var others = cluster.AllBut(leader);
        await using var load = new WriteLoad("handover", others);
        await load.WaitForMoreAsync(200);

        var moment = Stopwatch.GetTimestamp();
        var end = await leader.StopAsync();
        var took = Stopwatch.GetElapsedTime(moment);
        await load.WaitForMoreAsync(200);
        await load.StopAsync();
        var gap = load.LongestGapSince(moment);
        output.WriteLine(
            $"stopped in {took.TotalMilliseconds:f0} ms; the longest pause in writes was {gap.TotalMilliseconds:f0} ms; "
            + $"{load.Failures} attempts failed");

        Assert.Equal(0, end.ExitCode);
        Assert.True(took <= StopLimit, $"stopping took {took.TotalSeconds:f1} s");
        Assert.Equal(0, load.Failures);
        Assert.True(gap <= HandoverLimit, $"writes stood still for {gap.TotalMilliseconds:f0} ms");
        Assert.EndsWith("Stopped", end.Errors.TrimEnd(), StringComparison.Ordinal);
        foreach (var node in others)
        {
            await load.AssertAllThereAsync(node);
        }

        // The stopped node remains a member and can simply restart.
        leader.Start();
        await leader.WaitUntilReadyAsync();
        await load.AssertAllThereAsync(leader);
    }

    [Fact]
    [Trait(Builds.Name, Builds.Both)]
    public async Task Stopping_the_leader_under_load_loses_no_acknowledged_write()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output);
        var leader = await cluster.LeaderAsync();
        await using var load = new WriteLoad("on all", cluster.Nodes);
        await load.WaitForMoreAsync(200);
        Assert.Equal(0, (await leader.StopAsync()).ExitCode);
        await load.WaitForMoreAsync(200);
        await load.StopAsync();
        load.AssertRevisionsFollowTime();
        await load.AssertAllThereAsync(cluster.AllBut(leader)[0]);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Timed)]
    [Trait(Builds.Name, Builds.Both)]
    public async Task A_second_signal_stops_the_node_at_once()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size: 2);
        var (staying, leaving) = (cluster.Nodes[0], cluster.Nodes[1]);

        // While the other node is paused, leadership cannot be transferred and pending writes cannot finish.
        staying.Pause();
        var pending = leaving.Client.SetAsync("never finished", "x");
        leaving.Process.Send(UnixSignal.Interrupt);
        await leaving.WaitForLogAsync("Stopping");
        var moment = Stopwatch.GetTimestamp();
        leaving.Process.Send(UnixSignal.Interrupt);
        await leaving.Process.WaitForEndAsync();
        var took = Stopwatch.GetElapsedTime(moment);
        staying.Resume();
        await Task.WhenAny(pending);
        Assert.True(took < TimeLimit.OfSeconds(1), $"it took {took.TotalSeconds:f1} s");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait(Tier.Name, Tier.Timed)]
    public async Task All_nodes_can_stop_cleanly_at_the_same_time(int size)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(output, size, settings: ElectionTimeouts.Quick);
        var moment = Stopwatch.GetTimestamp();
        var ends = await Task.WhenAll(cluster.Nodes.Select(node => node.StopAsync()));
        Assert.All(ends, end => Assert.Equal(0, end.ExitCode));
        Assert.True(Stopwatch.GetElapsedTime(moment) <= StopLimit, $"stopping took {Stopwatch.GetElapsedTime(moment).TotalSeconds:f1} s");
    }

    [Fact]
    public async Task A_node_stops_cleanly_while_it_waits_for_the_cluster_to_form()
    {
        await using var cluster = new ClusterUnderTest(output);
        var lonely = cluster.Nodes[0];
        lonely.Start();
        await Eventually.BecomesTrueAsync(async () => (await lonely.Client.GetAsync("a")).Code == "joining", "the node answers");
        var end = await lonely.StopAsync();
        Assert.Equal(0, end.ExitCode);
    }
}
