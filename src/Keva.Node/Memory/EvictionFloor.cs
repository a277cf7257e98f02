using Keva.Raft.Messages;

namespace Keva.Node.Memory;

/// <summary>
/// Divides the bytes that a node must free among its Raft groups, so that the keys with the least time to live go first, in whichever group
/// they are. Only a group's leader can evict. So each member reports to that leader a floor: the size below which the group need not shrink
/// for the sake of this member. Unlike a number of bytes to evict, a floor stays true while the leader evicts, and while clients write.
/// </summary>
internal static class EvictionFloor
{
    /// <summary>Eviction begins above this share of the limit.</summary>
    public const double HighWatermark = 0.9;

    /// <summary>
    /// A round frees a little more than necessary, so that not every write causes a round. A cache must still use 85 % of the limit after
    /// one step too much, and after each group has rounded its share up to whole keys.
    /// </summary>
    public const double LowWatermark = 0.89;

    /// <summary>The floor of a group that must evict nothing, because other groups are first in line.</summary>
    public const long NoEviction = 1L << 56;

    // A follower may not have applied what a leader has evicted already, and then asks its other groups for the same bytes. So the floors
    // descend in steps of this share of the limit, and the groups evict at most one step too much.
    private const double MaxStep = 0.03;

    // A replica that catches up may still have keys that its leader has evicted. The node's other groups wait for it, up to this use.
    private const double MaxUseWhileCatchingUp = 0.95;

    // A group evicts at least one whole key, however small its share is. So it waits while another group has this many times its bytes.
    private const int MinorShareFactor = 8;

    /// <param name="own">The replica whose floor is wanted.</param>
    /// <param name="others">The node's other replicas that are able to evict.</param>
    /// <param name="node">The use and the limit of the node.</param>
    public static long Compute(ReplicaUsage own, IReadOnlyList<ReplicaUsage> others, NodeCapacity node)
    {
        if (others.Count == 0)
        {
            return 0;
        }

        if (others.Append(own).Any(replica => replica is { UsedBytes: > 0, Evictable: null }))
        {
            return NoEviction;
        }

        if (others.Any(replica => replica.IsCatchingUp) && node.BytesAbove(MaxUseWhileCatchingUp) <= 0)
        {
            return NoEviction;
        }

        var nodeBytes = SumByLifetime(others.Append(own));
        var ownBytes = SumByLifetime([own]);

        // A node that returns may be far above its limit. There, even two larger steps evict nothing too much.
        var step = (long)(MaxStep * node.MaxBytes) + (Math.Max(0, node.BytesAbove(1)) / 2);

        // Below the limit, the floors divide the remaining capacity among the groups that are next in line.
        var excess = Math.Min(node.BytesAbove(LowWatermark), step);
        var wanted = Math.Max(excess, (long)((HighWatermark - LowWatermark) * node.MaxBytes));
        var taken = 0L;
        var takenFromOwn = 0.0;
        for (var lifetime = 0; lifetime < nodeBytes.Length && taken < wanted; lifetime++)
        {
            var bytes = Math.Min(nodeBytes[lifetime], wanted - taken);
            taken += bytes;
            if (bytes > 0 && (bytes == nodeBytes[lifetime] || MinorShareFactor * ownBytes[lifetime] >= LargestOf(others, lifetime)))
            {
                takenFromOwn += (double)bytes * ownBytes[lifetime] / nodeBytes[lifetime];
            }
        }

        if (taken == 0)
        {
            // Let the leader search in vain. It then refuses writes at once, instead of letting them wait for free capacity.
            return 0;
        }

        // If the last count found no keys, the group's share is only a guess about its new keys. They may be long-lived.
        if (takenFromOwn == 0 || own.Evictable is { Classes.IsEmpty: true })
        {
            return NoEviction;
        }

        return Math.Clamp(own.UsedBytes - (long)Math.Ceiling(excess * takenFromOwn / taken), 0, NoEviction);
    }

    private static long LargestOf(IEnumerable<ReplicaUsage> replicas, int lifetime) => replicas.Max(replica =>
        replica.Evictable?.EstimateAt(replica.UsedBytes).Where(one => one.Lifetime == lifetime).Sum(one => one.Bytes) ?? 0);

    private static long[] SumByLifetime(IEnumerable<ReplicaUsage> replicas)
    {
        var sums = new long[EvictableBytes.NoExpiry + 1];
        foreach (var (lifetime, bytes) in replicas.SelectMany(replica => replica.Evictable?.EstimateAt(replica.UsedBytes) ?? []))
        {
            sums[lifetime] += bytes;
        }

        return sums;
    }
}

/// <param name="Evictable">Null until the replica has counted its keys.</param>
/// <param name="IsCatchingUp">Whether the replica still lacks entries that were committed before it started.</param>
internal readonly record struct ReplicaUsage(long UsedBytes, EvictableBytes? Evictable, bool IsCatchingUp = false);
