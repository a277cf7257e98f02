using Keva.Node.Contracts;
using Keva.Node.Platform.Memory;
using Keva.Simulator.Tests.Scripting;

namespace Keva.Simulator.Tests.Stories;

/// <summary>What clients get at a quota, and in a full store.</summary>
public sealed class CapacityStories
{
    private const int MaxBytes = 100_000;

    /// <summary>A follower can answer the deletion before the leader's own disk has it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_room_of_an_answered_deletion_is_there_for_the_next_write(bool isQuota) => Story.Run(cluster =>
    {
        cluster.Simulated.Budgets = isQuota
            ? MemoryBudgets.Unlimited with { Quotas = [new Quota("files/", MaxBytes)] }
            : MemoryBudgets.Unlimited with { MaxDataBytes = MaxBytes };
        cluster.Crash(cluster.Nodes);
        cluster.Start(cluster.Nodes);
        cluster.WaitUntilReady();
        var (follower, leadersDisk) = (cluster.Follower, cluster.Leader.Machine.Journal);
        var value = new string('v', MaxBytes * 2 / 3);
        follower.Set("files/old", value);
        cluster.Wait(TimeSpan.FromSeconds(1));
        Assert.NotNull(follower.TrySet("files/new", value).Error);
        leadersDisk.MaximumLatency = TimeSpan.FromMilliseconds(50);
        leadersDisk.MinimumLatency = leadersDisk.MaximumLatency;

        Assert.Null(follower.Call("a deletion", services => services.Keys.DeleteAsync(ScriptedNode.Bytes("files/old"))).Error);

        follower.Set("files/new", value);
    });
}
