using Keva.Node.Group.Capacity;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Group.Capacity;

/// <summary>A leader with ample memory evicts for a follower with a limit of 1,000,000 bytes.</summary>
public sealed class CapacityMonitorTests : IDisposable
{
    private static readonly NodeId Leader = new(1);
    private static readonly NodeId Follower = new(2);

    private static readonly ClusterConfiguration Configuration =
        ClusterConfiguration.OfVoters([new RaftMember(Leader, "n1", "n1:1", ""), new RaftMember(Follower, "n2", "n2:1", "")]);

    private readonly NodeMemory.Account group = NodeMemory.Account.Standalone();
    private readonly CapacityMonitor monitor;

    public CapacityMonitorTests() => monitor = new CapacityMonitor(Leader, group);

    public void Dispose() => group.Dispose();

    [Theory]
    [InlineData(200_000)]
    [InlineData(240_000)]
    [InlineData(800_000)]
    public void A_leader_evicts_only_what_a_follower_has_asked_for_however_far_that_follower_lags_behind(long leaderBytes)
    {
        group.UsedBytes = leaderBytes;

        Report(nodeBytes: 910_000, groupBytes: 200_000, floor: 195_000);

        Assert.Equal(5_000, monitor.BytesToEvict(shortfall: 0));
        group.UsedBytes -= 5_000;
        Assert.Equal(0, monitor.BytesToEvict(shortfall: 0));
    }

    [Fact]
    public void A_leader_does_not_repeat_an_eviction_that_the_follower_has_yet_to_apply()
    {
        group.UsedBytes = 195_000;

        Report(nodeBytes: 910_000, groupBytes: 200_000, floor: 195_000);

        Assert.Equal(0, monitor.BytesToEvict(shortfall: 0));
    }

    [Fact]
    public void A_leader_also_evicts_for_the_writes_since_the_last_report()
    {
        group.UsedBytes = 200_000;
        Report(nodeBytes: 910_000, groupBytes: 200_000, floor: 195_000);

        group.UsedBytes += 40_000;
        monitor.Refresh(Configuration, leads: true, TimeSpan.FromSeconds(1));

        Assert.Equal(45_000, monitor.BytesToEvict(shortfall: 0));
    }

    [Fact]
    public void Without_a_floor_a_leader_makes_room_for_all_that_a_lagging_follower_will_hold()
    {
        group.UsedBytes = 950_000;

        Report(nodeBytes: 0, groupBytes: 0, floor: 0);

        Assert.Equal(60_000, monitor.BytesToEvict(shortfall: 0));
    }

    [Theory]
    [InlineData(920_000, EvictionFloor.NoEviction, 0)]
    [InlineData(920_000, 15_000, 5_000)]
    [InlineData(500_000, 0, 0)]
    public void A_new_report_replaces_the_old_one_before_the_next_refresh(long nodeBytes, long floor, long bytesToEvict)
    {
        group.UsedBytes = 20_000;
        Report(nodeBytes: 950_000, groupBytes: 20_000, floor: 0);

        Receive(nodeBytes, groupBytes: 20_000, floor);

        Assert.Equal(bytesToEvict, monitor.BytesToEvict(shortfall: 0));
        Assert.Equal(nodeBytes, monitor.Fullest.Capacity.UsedBytes);
    }

    private void Report(long nodeBytes, long groupBytes, long floor)
    {
        Receive(nodeBytes, groupBytes, floor);
        monitor.Refresh(Configuration, leads: true, TimeSpan.Zero);
    }

    private void Receive(long nodeBytes, long groupBytes, long floor)
    {
        var report = new ConditionReport(new Term(1), JournalCondition.TakesWrites, [])
        {
            Capacity = new NodeCapacity(nodeBytes, 1_000_000),
            GroupBytes = groupBytes,
            EvictionFloor = floor,
        };
        monitor.OnReport(Follower, report, Leader, TimeSpan.Zero);
    }
}
