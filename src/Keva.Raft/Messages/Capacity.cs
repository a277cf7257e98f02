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
