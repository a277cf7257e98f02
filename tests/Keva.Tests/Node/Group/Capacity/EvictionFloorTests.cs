using Keva.Node.Memory;
using Keva.Raft.Messages;

namespace Keva.Tests.Node.Group.Capacity;

/// <summary>A node with a limit of 1,000,000 bytes divides the bytes to evict among its groups.</summary>
public sealed class EvictionFloorTests
{
    private const long Limit = 1_000_000;
    private const long Goal = 890_000;

    private static readonly int TenMinutes = EvictableBytes.ClassOf(600);
    private static readonly int OneDay = EvictableBytes.ClassOf(86_400);

    [Fact]
    public void Equal_parts_of_a_cache_each_evict_an_equal_share_of_the_excess()
    {
        var parts = Enumerable.Repeat(Replica(200_000, TenMinutes), 6).ToArray();

        Assert.All(SizesAfterEviction(parts), size => Assert.InRange(size, (Goal / 6) - 1, Goal / 6));
    }

    [Fact]
    public void An_eviction_floor_lies_only_slightly_below_the_current_size() =>
        Assert.Equal([485_000, 485_000], Floors(Replica(500_000, TenMinutes), Replica(500_000, TenMinutes)));

    [Theory]
    [InlineData(420_000, false)]
    [InlineData(460_000, true)]
    public void A_group_waits_for_a_replica_that_catches_up_until_the_node_is_nearly_full(long bytes, bool evicts)
    {
        var floors = Floors(Replica(500_000, TenMinutes), Replica(bytes, TenMinutes) with { IsCatchingUp = true });

        Assert.Equal(evicts, floors[0] < 500_000);
    }

    [Fact]
    public void Far_above_the_limit_the_eviction_floor_drops_by_half_of_the_excess() =>
        Assert.Equal([535_000, 535_000], Floors(Replica(600_000, TenMinutes), Replica(600_000, TenMinutes)));

    [Fact]
    public void Long_lived_keys_are_evicted_only_if_short_lived_keys_free_too_little()
    {
        Assert.Equal([390_000, 500_000], SizesAfterEviction(Replica(450_000, TenMinutes), Replica(500_000, OneDay)));
        Assert.Equal([0, Goal], SizesAfterEviction(Replica(50_000, TenMinutes), Replica(900_000, OneDay)));
        Assert.Equal([390_000, 500_000], SizesAfterEviction(Replica(450_000, OneDay), Replica(500_000, EvictableBytes.NoExpiry)));
    }

    [Fact]
    public void Below_the_limit_the_groups_with_the_shortest_lived_keys_share_the_free_room() => Assert.Equal(
        [395_000, 395_000, EvictionFloor.NoEviction],
        Floors(Replica(100_000, TenMinutes), Replica(100_000, TenMinutes), Replica(100_000, OneDay)));

    [Fact]
    public void The_outdated_count_of_an_emptied_group_does_not_spare_other_groups_from_eviction() =>
        Assert.Equal(Goal, SizesAfterEviction(Replica(400_000, TenMinutes) with { UsedBytes = 0 }, Replica(950_000, OneDay))[1]);

    [Fact]
    public void A_group_that_was_empty_at_its_last_count_is_spared_from_eviction()
    {
        var replayed = new ReplicaUsage(100_000, new EvictableBytes(UsedBytes: 0, []));

        Assert.Equal(EvictionFloor.NoEviction, Floors(replayed, Replica(850_000, TenMinutes))[0]);
    }

    [Fact]
    public void Eviction_waits_until_every_non_empty_group_has_counted_its_evictable_keys()
    {
        var emptyAtCount = new ReplicaUsage(450_000, new EvictableBytes(0, []));

        Assert.Equal(EvictionFloor.NoEviction, Floors(new ReplicaUsage(450_000, null), Replica(500_000, OneDay))[1]);
        Assert.Equal(EvictionFloor.NoEviction, Floors(emptyAtCount, Replica(500_000, OneDay))[1]);
    }

    [Fact]
    public void No_eviction_floor_applies_to_a_single_group_or_to_groups_without_evictable_keys()
    {
        var lasting = new ReplicaUsage(480_000, new EvictableBytes(480_000, []));

        Assert.Equal([0], Floors(new ReplicaUsage(950_000, null)));
        Assert.Equal([0, 0], Floors(lasting, lasting));
    }

    [Theory]
    [InlineData(2_000)]
    [InlineData(20_000)]
    [InlineData(90_000)]
    public void A_group_with_a_minor_share_evicts_only_if_its_keys_are_first_in_line(long minor)
    {
        Assert.Equal([minor, Goal - minor], SizesAfterEviction(Replica(minor, TenMinutes), Replica(900_000, TenMinutes)));
        Assert.Equal([0, Goal], SizesAfterEviction(Replica(minor, TenMinutes), Replica(900_000, OneDay)));
    }

    private static ReplicaUsage Replica(long bytes, int lifetime) => new(bytes, new EvictableBytes(bytes, [(lifetime, bytes)]));

    private static long[] SizesAfterEviction(params ReplicaUsage[] replicas)
    {
        while (replicas.Sum(replica => replica.UsedBytes) > Goal)
        {
            var next = replicas.Zip(Floors(replicas), (one, floor) => one with { UsedBytes = Math.Min(one.UsedBytes, floor) }).ToArray();
            Assert.NotEqual(replicas, next);
            replicas = next;
        }

        return [.. replicas.Select(replica => replica.UsedBytes)];
    }

    private static long[] Floors(params ReplicaUsage[] replicas)
    {
        var node = new NodeCapacity(replicas.Sum(replica => replica.UsedBytes), Limit);
        return [.. replicas.Select((own, index) => EvictionFloor.Compute(own, [.. replicas.Where((_, other) => other != index)], node))];
    }
}
