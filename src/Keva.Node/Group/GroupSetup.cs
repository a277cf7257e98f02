using Akka.Actor;
using Keva.Journal;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.Feeds;
using Keva.Node.Group.Quarantines;
using Keva.Node.Group.State;
using Keva.Node.Health.Fitness;
using Keva.Node.Journaling;
using Keva.Node.Memory;
using Keva.Raft.Membership;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group;

/// <summary>What all Raft groups of a node have in common.</summary>
/// <param name="JournalBusyFor">Returns how long the journal's current operation has lasted.</param>
internal sealed record GroupSetup(
    StoreSettings Store,
    JournalSettings Journal,
    int SnapshotChunkBytes,
    NodeMemory Memory,
    Func<TimeSpan> JournalBusyFor,
    TimeProvider Clock,
    ILogger Logger)
{
    /// <summary>The statistics of group 0's gateway, which cover all groups.</summary>
    public required GatewayStatistics Requests { get; init; }

    /// <inheritdoc cref="JournalStatistics.StalledBy"/>
    public required Func<StorageProblemKind?> JournalStalledBy { get; init; }

    public required NodeQuarantine Quarantine { get; init; }

    public required RevisionClock Revisions { get; init; }

    public required ChangeFeeds Feeds { get; init; }

    /// <summary>Its timestamps also count the time in which the machine sleeps.</summary>
    public required TimeProvider BootClock { get; init; }

    public required NodeFitness Fitness { get; init; }

    /// <summary>Called on a background thread after a group has given up its state, and before the group loads another state.</summary>
    public required Action CollectGarbage { get; init; }

    /// <summary>The monotonic time.</summary>
    public TimeSpan Now() => Clock.GetElapsedTime(0);
}

/// <summary>How a Raft group gets its members. Group 0 and the spaces differ only in this.</summary>
/// <param name="Rules">The rules by which the leader adds and removes members by itself.</param>
/// <param name="Listener">The actor that is notified of the group's members.</param>
/// <param name="First">Returns the first configuration, if neither the journal nor the checkpoint contains one.</param>
internal sealed record GroupMembership(IMembershipRules Rules, IActorRef Listener, Func<ClusterConfiguration> First)
{
    /// <summary>Protects the spaces; null in the group of a space.</summary>
    public IPlacementGuard? Guard { get; init; }
}
