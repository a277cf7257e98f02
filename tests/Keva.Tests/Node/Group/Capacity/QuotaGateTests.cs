using Keva.Node.Group.Capacity;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Store;

namespace Keva.Tests.Node.Group.Capacity;

public sealed class QuotaGateTests
{
    [Theory]
    [InlineData(4, false)]
    [InlineData(5, true)]
    public void A_full_cache_refuses_for_good_only_if_its_fruitless_search_has_seen_all_its_keys(long searchedAt, bool isFinal)
    {
        var memory = new NodeMemory(new MemoryBudgets { Quotas = [new Quota("cache/", 1000)] }).Open(GroupId.Zero);
        var eviction = new EvictionSchedule(_ => 100);
        var gate = new QuotaGate(new QuotaMonitor(new NodeId(1), memory), memory)
        {
            MayEvict = (_, lastGrowth) => eviction.MayFindVictims(lastGrowth),
        };
        gate.Reserve(GrowthOf(950));
        gate.OnFlushed(new LogIndex(5), leads: true);
        memory.QuotaBytes[0] = 950;
        gate.Release(new LogIndex(5));

        eviction.Next(shortfall: 0, new LogIndex(searchedAt), TimeSpan.Zero);
        eviction.OnFound(hasVictims: false, TimeSpan.Zero);

        Assert.Equal(isFinal, gate.Check(GrowthOf(100))!.IsFinal);
    }

    [Theory]
    [InlineData(1000, 64)]
    [InlineData(1000 + (60 << 10), 4)]
    [InlineData(1 << 20, 64)]
    public void Keys_of_sessions_get_one_allowance_also_from_a_new_leader_and_above_a_lowered_quota(long used, int passed) =>
        Assert.Equal(passed, CountPassed(used, new Growth(0, 1024) { Leased = 1024, IsForCoordination = true }));

    [Fact]
    public void Renames_leave_most_of_the_allowance_to_locks() =>
        Assert.Equal(16, CountPassed(1000, new Growth(0, 1024) { Renamed = 1024 }));

    [Fact]
    public void New_data_gets_no_allowance() => Assert.Equal(0, CountPassed(1000, new Growth(1, 1024) { Leased = 1024 }));

    /// <summary>Repeats a write until a quota of 1,000 bytes refuses it for good.</summary>
    private static int CountPassed(long used, Growth growth)
    {
        var memory = new NodeMemory(new MemoryBudgets { Quotas = [new Quota("app/", 1000)] }).Open(GroupId.Zero);
        var gate = new QuotaGate(new QuotaMonitor(new NodeId(1), memory), memory) { MayEvict = (_, _) => false };
        memory.QuotaBytes[0] = used;
        for (var passed = 0; passed < 1000; passed++)
        {
            if (gate.Check(growth with { ByPrefix = [growth] }) is { IsFinal: true })
            {
                return passed;
            }

            memory.QuotaBytes[0] += growth.Total;
        }

        return int.MaxValue;
    }

    private static Growth GrowthOf(long bytes) => default(Growth) with { ByPrefix = [new Growth(bytes, 0)] };
}
