using Keva.Node.Health;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Raft.Messages;

namespace Keva.Node.Group.FailureDetection;

/// <summary>What a node knows at one moment about the health of the members.</summary>
/// <param name="Configuration">The members.</param>
/// <param name="Leadership">The leader, as far as this node knows.</param>
/// <param name="DurableTerm">The latest term on this node's disk.</param>
/// <param name="Followers">What this node knows about its followers. Empty if it does not lead.</param>
/// <param name="LastIndex">The end of this node's log.</param>
/// <param name="Journal">Whether this node's journal takes writes.</param>
/// <param name="IsConnected">Whether this node has connections to a member.</param>
/// <param name="HasFailed">Says whether gossip considers the given member failed.</param>
/// <param name="Now">The monotonic time.</param>
internal sealed record HealthMeasurements(
    ClusterConfiguration Configuration,
    Leadership Leadership,
    Term DurableTerm,
    IReadOnlyList<FollowerStatus> Followers,
    LogIndex LastIndex,
    JournalCondition Journal,
    Func<NodeId, bool> IsConnected,
    Func<NodeId, bool> HasFailed,
    TimeSpan Now)
{
    /// <summary>The time that this node stamps on new log commands, in milliseconds since 1970. Only set if this node leads.</summary>
    public long LogTime { get; init; }

    /// <summary>The time of day on this node's clock; null if it need not be compared with the leader's time.</summary>
    public DateTimeOffset? WallClock { get; init; }

    /// <summary>Returns what a member has reported about its fitness to lead.</summary>
    public required Func<NodeId, MemberFitness> FitnessOf { get; init; }

    /// <summary>Adds capacity figures to a report that this node is about to send.</summary>
    public required Func<RaftMessage, RaftMessage> AddCapacity { get; init; }

    /// <inheritdoc cref="ConditionReport.IsStopping"/>
    public bool IsStopping { get; init; }
}
