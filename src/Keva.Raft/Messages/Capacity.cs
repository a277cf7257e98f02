namespace Keva.Raft.Messages;

/// <summary>How much data a node holds in all its groups, and how much it may hold. Consensus does not use these numbers.</summary>
internal readonly record struct NodeCapacity(long UsedBytes, long MaxBytes)
{
    /// <summary>Negative if the node is above its limit.</summary>
    public long FreeBytes => MaxBytes - UsedBytes;

    /// <summary>The bytes above the given share of the limit. Negative if the node is below that share.</summary>
    public long BytesAbove(double share) => UsedBytes - (long)(share * MaxBytes);
}

internal readonly record struct MemberCapacity(NodeId Member, NodeCapacity Capacity);

/// <summary>What one replica of a group counts towards the limit of its node.</summary>
internal readonly record struct GroupSize(GroupId Group, long UsedBytes);

/// <summary>A node's quota for a prefix.</summary>
/// <param name="Capacity">The data of the prefix in all groups of the node, and the quota.</param>
/// <param name="GroupBytes">How much of that data belongs to the group that the report is for.</param>
internal readonly record struct QuotaReport(string Prefix, NodeCapacity Capacity, long GroupBytes);
