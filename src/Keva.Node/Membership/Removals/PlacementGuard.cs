using System.Collections.Immutable;
using Keva.Node.Contracts;
using Keva.Node.Group.Consensus;
using Keva.Node.Placement.Replicas;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Raft.Membership;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Membership.Removals;

/// <inheritdoc cref="IPlacementGuard"/>
/// <param name="directory">Its table includes every entry that the consensus knows to be applied.</param>
/// <param name="views">Group 0.</param>
internal sealed class PlacementGuard(SpaceDirectory directory, ClusterViewHolder views) : IPlacementGuard
{
    /// <summary>The problem that the leader reports if the removal was validated against an outdated table.</summary>
    public const string StaleTable = "the spaces or parts of the member have just changed; repeat the request";

    private static readonly CommandKind LayoutKind = CommandVersions.TransactionOf(CommandVersions.Layouts);

    // Until this node has caught up, it may not know all spaces.
    public bool IsNeeded(RaftDriver leader, NodeId member) => !views.WasReady || UnappliedSteps(leader).Any(ChangesPlacement)
        || views.Evaluate().Spaces.Any(space => space.Needs(member, directory.Table.Leaving.Select(id => new NodeId(id))));

    public ChangeVeto? CheckChange(RaftDriver leader, ConfigurationChange change)
    {
        if (change.Remove.IsEmpty)
        {
            return null;
        }

        if (UnappliedSteps(leader).Any(ChangesPlacement))
        {
            return new ChangeVeto(ConfigurationRefusal.ChangeUnderWay);
        }

        return change.Remove.All(member => MayRemove(directory.Table, leader.Core.Configuration, member))
            ? null
            : new ChangeVeto(ConfigurationRefusal.Invalid, StaleTable);
    }

    public bool Admits(RaftDriver leader, ReadOnlyMemory<byte> command)
    {
        // Every write passes here, so check the kind before anything is decoded.
        var mayFound = CommandCodec.TryReadEnvelope(command, out var envelope)
            && (envelope.Kind == CommandKind.SpaceTransaction || envelope.Kind == LayoutKind);
        return !mayFound || AreStaying(leader, [.. StepsOf(command).SelectMany(FoundersOf)]);
    }

    /// <summary>Whether the table supports the decision of the node that has asked for the removal.</summary>
    public static bool MayRemove(SpaceTable table, ClusterConfiguration cluster, NodeId member)
    {
        var spaces = table.All.Where(space => !space.IsEnding && table.RefillOf(space) is null).ToArray();
        var held = spaces.Where(space => PossibleVoters.Include(space, member)).ToArray();
        if (table.Marks.Where(one => one.Node == member.Value).Cast<LeavingMark?>().FirstOrDefault() is not { } mark)
        {
            // The removal has begun before the first space, or was cancelled.
            return held.Length == 0 && spaces.All(PossibleVoters.AreRecorded);
        }

        if (mark.AbandonsSpaces)
        {
            return true;
        }

        // The node has checked the spaces after it wrote the mark. A rebuilt space has the index 0, and revisions of its own.
        var isNewer = held.Any(space => space.Start.Index > 0 && space.Start.Revision > mark.Revision);
        return !isNewer && held.Where(PossibleVoters.AreRecorded).SelectMany(PossibleVoters.SetsOf).All(KeepsMajority);

        bool KeepsMajority(ImmutableArray<NodeId> voters) =>
            !voters.Contains(member) || voters.Count(voter => voter != member && cluster.Find(voter) is not null) > voters.Length / 2;
    }

    private static IEnumerable<TransactionStep> UnappliedSteps(RaftDriver leader) =>
        leader.UnappliedCommands().SelectMany(command => StepsOf(command));

    private static ImmutableArray<TransactionStep> StepsOf(ReadOnlyMemory<byte> command) =>
        CommandCodec.TryReadEnvelope(command, out var envelope) && CommandCodec.TryReadTransaction(envelope, out var transaction)
            ? transaction.Then
            : [];

    private static bool ChangesPlacement(TransactionStep step) =>
        SystemKeys.IsSpace(step.Key.Span) || SystemKeys.IsLeavingMember(step.Key.Span, out _) || FoundersOf(step).Any();

    private static IEnumerable<NodeId> FoundersOf(TransactionStep step) => step.Kind switch
    {
        StepKind.CreateSpace => VotersIn(step.Value),
        StepKind.ChangeLayout when LayoutCodec.IsPlan(step.Value) && LayoutCodec.Decode(step.Value) is LayoutChange.Plan plan =>
            plan.Groups.SelectMany(group => VotersIn(group.Configuration)),
        _ => [],
    };

    private static ImmutableArray<NodeId> VotersIn(ReadOnlyMemory<byte> encoded) =>
        ClusterConfigurationCodec.TryDecode(encoded.Span, out var configuration) ? configuration.Voters : [];

    private bool AreStaying(RaftDriver leader, HashSet<NodeId> founders)
    {
        if (founders.Count == 0)
        {
            return true;
        }

        var leaving = directory.Table.Leaving.ToHashSet();
        foreach (var step in UnappliedSteps(leader))
        {
            if (step.Kind == StepKind.Set && SystemKeys.IsLeavingMember(step.Key.Span, out var node))
            {
                leaving.Add(node);
            }
        }

        var cluster = leader.Core.Configuration;
        return founders.All(id => !leaving.Contains(id.Value) && (cluster.Voters.Contains(id) || cluster.Learners.Contains(id)));
    }
}
