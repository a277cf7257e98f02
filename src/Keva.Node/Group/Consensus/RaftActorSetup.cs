using Keva.Journal;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Group.Quarantines;
using Keva.Node.Health.Fitness;
using Keva.Node.Memory;
using Keva.Raft;
using Keva.Raft.Driver;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group.Consensus;

/// <summary>The settings and dependencies of a <see cref="RaftActor"/>.</summary>
/// <param name="Identity">This node and its cluster, for the view of the cluster.</param>
/// <param name="Membership">The rules by which the leader adds and removes members.</param>
/// <param name="Server">The state that was loaded from the disk.</param>
/// <param name="Random">The source of random election timeouts.</param>
/// <param name="Now">Returns the monotonic time.</param>
/// <param name="Clock">The time of day, for records that expire.</param>
/// <param name="Observer">Inspects the driver, for example in the simulator; may be null.</param>
internal sealed record RaftActorSetup(
    ClusterIdentity Identity,
    RaftOptions Options,
    IMembershipRules Membership,
    RecoveredServer Server,
    Random Random,
    Func<TimeSpan> Now,
    TimeProvider Clock,
    ILogger Logger,
    INodeObserver? Observer)
{
    public NodeId Self => Identity.Self;

    /// <summary>The Raft group that this actor runs.</summary>
    public required GroupId Group { get; init; }

    /// <summary>Its timestamps also count the time in which the machine sleeps.</summary>
    public required TimeProvider BootClock { get; init; }

    /// <summary>Returns how long the journal's current disk operation has lasted.</summary>
    public required Func<TimeSpan> JournalBusyFor { get; init; }

    /// <inheritdoc cref="JournalStatistics.StalledBy"/>
    public required Func<StorageProblemKind?> JournalStalledBy { get; init; }

    /// <inheritdoc cref="StoreStatistics.IsWatched"/>
    public required Func<bool> IsWatched { get; init; }

    /// <summary>Protects the spaces; null in the group of a space.</summary>
    public required IPlacementGuard? Guard { get; init; }

    /// <summary>How fit the members are to lead.</summary>
    public required NodeFitness Fitness { get; init; }

    public required NodeQuarantine Quarantine { get; init; }

    /// <summary>The node's counter of revisions.</summary>
    public required RevisionClock Revisions { get; init; }

    /// <summary>The group's part of the node's memory.</summary>
    public required NodeMemory.Account Memory { get; init; }
}
