using System.Collections.Immutable;

namespace Keva.Raft.Messages;

/// <summary>Whether a server's journal accepts writes.</summary>
internal enum JournalCondition : byte
{
    TakesWrites = 1,

    /// <summary>The disk is full or read-only.</summary>
    DiskFull = 2,

    /// <summary>A write to the disk or the database hangs.</summary>
    DiskStalls = 3,
}

/// <summary>
/// A follower reports to the leader whether its journal accepts writes and which members it cannot reach. Consensus does not use the
/// message.
/// </summary>
/// <param name="Term">
/// The latest term on the sender's disk. A message with a newer term could not be sent until that term was on disk. Using the stored term
/// lets a server send the report even while its disk accepts no writes.
/// </param>
/// <param name="Journal">Whether the sender's journal accepts writes.</param>
/// <param name="OutOfReach">The members to which the sender has no connection, ascending.</param>
internal sealed record ConditionReport(Term Term, JournalCondition Journal, ImmutableArray<NodeId> OutOfReach) : RaftMessage(Term)
{
    /// <summary>The sender's capacity; null if the sender only asks whether it is still a member.</summary>
    internal NodeCapacity? Capacity { get; init; }

    /// <summary>How much of the sender's usage belongs to the group that the report is for.</summary>
    internal long GroupBytes { get; init; }

    /// <summary>The size below which the group need not shrink to free memory on the sender, because other groups evict, too.</summary>
    internal long EvictionFloor { get; init; }

    /// <summary>In group 0: a fingerprint of the prefixes whose keys the sender would evict; 0 if the sender does not say.</summary>
    internal uint EvictPrefixes { get; init; }

    /// <summary>In group 0: the size of each of the sender's groups.</summary>
    internal ImmutableArray<GroupSize> Groups { get; init; } = [];

    /// <summary>The sender's quotas, ordered by prefix.</summary>
    internal ImmutableArray<QuotaReport> Quotas { get; init; } = [];

    /// <summary>Whether the sender's clock differs by seconds from the leader's time.</summary>
    internal bool IsClockOff { get; init; }

    /// <summary>In group 0: whether the sender is about to stop, so that another member should have its vote.</summary>
    internal bool IsStopping { get; init; }

    /// <summary>How much of the sender's usage belongs to its other groups.</summary>
    internal long OtherBytes => Math.Max(0, (Capacity?.UsedBytes ?? 0) - GroupBytes);
}

/// <summary>The health of a member.</summary>
internal enum MemberStanding : byte
{
    /// <summary>The member's health could not be determined.</summary>
    Unknown = 0,

    /// <summary>The member has acknowledged the latest entries, and its journal accepts writes.</summary>
    Serves = 1,

    /// <summary>The member does not answer.</summary>
    Silent = 2,

    /// <summary>The member answers, but its disk is full or read-only.</summary>
    DiskFull = 3,

    /// <summary>The member answers, but its writes to disk do not finish.</summary>
    DiskStalls = 4,

    /// <summary>The member answers and stores entries, but its log lags seconds behind the leader's.</summary>
    LagsBehind = 5,
}

/// <summary>The configurations in which a member votes.</summary>
[Flags]
internal enum VotingPart : byte
{
    /// <summary>The member is a learner.</summary>
    None = 0,

    Voter = 1,

    /// <summary>The member votes in the old configuration during joint consensus (§4.3).</summary>
    OutgoingVoter = 2,
}

/// <summary>The health of one member, as the leader evaluates it.</summary>
internal readonly record struct MemberReport(NodeId Member, VotingPart Part, MemberStanding Standing)
{
    /// <summary>In group 0: whether the member still runs, but has announced its stop.</summary>
    public bool IsStopping { get; init; }
}

/// <summary>Two members that cannot reach each other. The lower id comes first.</summary>
internal readonly record struct BrokenLink(NodeId One, NodeId Other)
{
    public static BrokenLink Between(NodeId one, NodeId other) => one.CompareTo(other) < 0 ? new(one, other) : new(other, one);

    public bool Has(NodeId member) => One == member || Other == member;
}

/// <summary>
/// A leader reports each member's health to all members. Only the leader knows the health of all members. With this message, every node can
/// report the same cluster health to operators. Consensus does not use the message.
/// </summary>
/// <param name="Term">The leader's term.</param>
/// <param name="Members">All members, ascending.</param>
/// <param name="BrokenLinks">The pairs of members that cannot reach each other, ascending.</param>
internal sealed record HealthReport(Term Term, ImmutableArray<MemberReport> Members, ImmutableArray<BrokenLink> BrokenLinks)
    : RaftMessage(Term)
{
    /// <summary>The timestamp that the leader writes into new commands, in milliseconds since 1970.</summary>
    public long LogTime { get; init; }

    /// <summary>The capacity of each member that has reported it, ascending.</summary>
    internal ImmutableArray<MemberCapacity> Capacities { get; init; } = [];

    /// <summary>In group 0: the size of each group that a member has reported, ascending.</summary>
    internal ImmutableArray<GroupSize> Groups { get; init; } = [];
}
