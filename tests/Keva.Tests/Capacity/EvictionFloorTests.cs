using Keva.Node.Platform.Memory;
using Keva.Raft.Messages;

namespace Keva.Tests.Capacity;

/// <summary>A node with a limit of 1,000,000 bytes divides its need for room among its groups.</summary>
public sealed class EvictionFloorTests
{
    private const long Limit = 1_000_000;
    private const long Goal = 890_000;

    private static readonly int TenMinutes = EvictableBytes.ClassOf(600);
    private static readonly int OneDay = EvictableBytes.ClassOf(86_400);

    [Fact]
    public void The_parts_of_a_cache_together_evict_the_excess_once()
    {
        var parts = Enumerable.Repeat(Replica(200_000, TenMinutes), 6).ToArray();

        Assert.All(SizesAfterEviction(parts), size => Assert.InRange(size, (Goal / 6) - 1, Goal / 6));
    }

    [Fact]
    public void A_floor_asks_for_so_little_that_an_eviction_which_the_node_has_not_seen_yet_does_no_harm() =>
        Assert.Equal([485_000, 485_000], Floors(Replica(500_000, TenMinutes), Replica(500_000, TenMinutes)));

    [Fact]
    public void Far_above_the_limit_a_floor_also_asks_for_half_of_what_exceeds_the_limit() =>
        Assert.Equal([535_000, 535_000], Floors(Replica(600_000, TenMinutes), Replica(600_000, TenMinutes)));

    [Fact]
    public void Long_lived_keys_go_only_when_the_short_lived_keys_are_not_enough()
    {
        Assert.Equal([390_000, 500_000], SizesAfterEviction(Replica(450_000, TenMinutes), Replica(500_000, OneDay)));
        Assert.Equal([0, Goal], SizesAfterEviction(Replica(50_000, TenMinutes), Replica(900_000, OneDay)));
        Assert.Equal([390_000, 500_000], SizesAfterEviction(Replica(450_000, OneDay), Replica(500_000, EvictableBytes.Endless)));
    }

    [Fact]
    public void Below_the_limit_the_groups_that_are_next_in_line_divide_the_room() => Assert.Equal(
        [395_000, 395_000, EvictionFloor.Spared],
        Floors(Replica(100_000, TenMinutes), Replica(100_000, TenMinutes), Replica(100_000, OneDay)));

    [Fact]
    public void A_group_that_has_evicted_its_keys_since_its_count_shields_no_other_group() =>
        Assert.Equal(Goal, SizesAfterEviction(Replica(400_000, TenMinutes) with { UsedBytes = 0 }, Replica(950_000, OneDay))[1]);

    [Fact]
    public void A_group_whose_keys_have_all_come_after_its_count_evicts_none_of_them()
    {
        var replayed = new ReplicaUse(100_000, new EvictableBytes(UsedBytes: 0, []));

        Assert.Equal(EvictionFloor.Spared, Floors(replayed, Replica(850_000, TenMinutes))[0]);
    }

    [Fact]
    public void Nothing_is_evicted_while_a_group_with_keys_has_not_counted_them()
    {
        var emptyAtCount = new ReplicaUse(450_000, new EvictableBytes(0, []));

        Assert.Equal(EvictionFloor.Spared, Floors(new ReplicaUse(450_000, null), Replica(500_000, OneDay))[1]);
        Assert.Equal(EvictionFloor.Spared, Floors(emptyAtCount, Replica(500_000, OneDay))[1]);
    }

    [Fact]
    public void A_single_group_and_groups_without_keys_to_evict_have_no_floor()
    {
        var lasting = new ReplicaUse(480_000, new EvictableBytes(480_000, []));

        Assert.Equal([0], Floors(new ReplicaUse(950_000, null)));
        Assert.Equal([0, 0], Floors(lasting, lasting));
    }

    private static ReplicaUse Replica(long bytes, int lifetime) => new(bytes, new EvictableBytes(bytes, [(lifetime, bytes)]));

    private static long[] SizesAfterEviction(params ReplicaUse[] replicas)
    {
        while (replicas.Sum(replica => replica.UsedBytes) > Goal)
        {
            var next = replicas.Zip(Floors(replicas), (one, floor) => one with { UsedBytes = Math.Min(one.UsedBytes, floor) }).ToArray();
            Assert.NotEqual(replicas, next);
            replicas = next;
        }

        return [.. replicas.Select(replica => replica.UsedBytes)];
    }

    private static long[] Floors(params ReplicaUse[] replicas)
    {
        var node = new NodeCapacity(replicas.Sum(replica => replica.UsedBytes), Limit);
        return [.. replicas.Select((own, place) => EvictionFloor.Of(own, [.. replicas.Where((_, other) => other != place)], node))];
    }
}
