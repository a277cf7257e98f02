using Keva.Node.Contracts;
using Keva.Node.Group.FailureDetection;
using Keva.Node.Memory;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>What clients get at a quota, and in a full store, while a leader has not yet seen their last write.</summary>
public sealed class CapacityStories
{
    private const int MaxBytes = 100_000;

    private static readonly string TwoThirds = new('v', MaxBytes * 2 / 3);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_room_of_an_answered_deletion_is_there_for_the_next_write(bool isQuota) => Story.Run(cluster =>
    {
        var follower = FillAndDelete(cluster, isQuota, "files/old");

        follower.Set("files/new", TwoThirds);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_room_of_an_answered_deletion_counts_only_once_if_the_key_returns(bool isQuota) => Story.Run(cluster =>
    {
        var follower = FillAndDelete(cluster, isQuota, "files/old");

        Assert.NotNull(follower.TrySet("files/old", new string('v', MaxBytes * 6 / 5)).Error);
    });

    [Fact]
    public void A_key_needs_no_further_room_if_it_is_overwritten_right_after_its_first_write() => Story.Run(cluster =>
    {
        StartWithLimit(cluster, isQuota: false);
        SlowDownLeadersDisk(cluster);
        cluster.Follower.Set("files/new", TwoThirds);

        cluster.Follower.Set("files/new", TwoThirds);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_room_of_a_deletion_reaches_the_other_groups_with_the_next_report(bool isQuota) => Story.Run(cluster =>
    {
        StartWithLimit(cluster, isQuota);
        var node = cluster.Follower;
        node.Spread("files/", parts: 3);
        node.WaitForWholeSpaces();
        var untilReported = HealthMonitor.ReportInterval * 1.25;
        foreach (var key in Enumerable.Range(0, 6).Select(number => $"files/{number}"))
        {
            node.Set(key, TwoThirds);
            cluster.Wait(untilReported);
            Assert.Null(node.Call("a deletion", services => services.Keys.DeleteAsync(ScriptedNode.Bytes(key))).Error);
            cluster.Wait(untilReported);
        }
    });

    /// <summary>Returns the follower that has just answered the deletion.</summary>
    private static ScriptedNode FillAndDelete(ScriptedCluster cluster, bool isQuota, string key)
    {
        StartWithLimit(cluster, isQuota);
        var follower = cluster.Follower;
        follower.Set(key, TwoThirds);
        cluster.Wait(TimeSpan.FromSeconds(1));
        Assert.NotNull(follower.TrySet("files/other", TwoThirds).Error);
        SlowDownLeadersDisk(cluster);
        Assert.Null(follower.Call("a deletion", services => services.Keys.DeleteAsync(ScriptedNode.Bytes(key))).Error);
        return follower;
    }

    private static void StartWithLimit(ScriptedCluster cluster, bool isQuota)
    {
        cluster.Simulated.Budgets = isQuota
            ? MemoryBudgets.Unlimited with { Quotas = [new Quota("files/", MaxBytes)] }
            : MemoryBudgets.Unlimited with { MaxDataBytes = MaxBytes };
        cluster.Crash(cluster.Nodes);
        cluster.Start(cluster.Nodes);
        cluster.WaitUntilReady();
    }

    private static void SlowDownLeadersDisk(ScriptedCluster cluster)
    {
        var disk = cluster.Leader.Machine.Journal;
        disk.MaximumLatency = TimeSpan.FromMilliseconds(50);
        disk.MinimumLatency = disk.MaximumLatency;
    }
}
