using System.Collections.Immutable;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>What the leader of a space knows when it decides what to do next.</summary>
/// <param name="Self">The leader.</param>
/// <param name="Space">The space's record in the table of spaces.</param>
/// <param name="Configuration">The current Raft configuration of the space.</param>
/// <param name="IsCommitted">Whether this configuration is committed.</param>
/// <param name="Serves">Whether a member has caught up with the log and can store new entries.</param>
/// <param name="PreferredLeader">The member that should lead, so that all nodes lead about the same number of spaces.</param>
internal sealed record SpaceLeaderState(
    NodeId Self, Space Space, ClusterConfiguration Configuration, bool IsCommitted, Func<NodeId, bool> Serves, NodeId PreferredLeader)
{
    /// <summary>
    /// The members that this leader has removed. A removed member increments its term when it deletes its log. If this leader added that
    /// member again, the member's higher term would force the leader to step down. So if a removed member is needed again, the leader tries
    /// to transfer its leadership, and the next leader adds the member.
    /// </summary>
    public required IReadOnlySet<NodeId> Removed { get; init; }

    /// <summary>
    /// Whether a member has stored <see cref="Configuration"/>. A learner that has only a snapshot from before it was added believes that
    /// it is no member. It may delete its replica at any time, so it must not become a voter.
    /// </summary>
    public required Func<NodeId, bool> HasConfiguration { get; init; }

    /// <summary>Whether a member should lead only if no other can, because of a handicap or a wrong clock.</summary>
    public required Func<NodeId, bool> IsLastResort { get; init; }

    /// <summary>Whether the table names the wanted voters as the only possible ones.</summary>
    public bool IsRecorded => Space is { IsSettled: true, EarlierTargets: null or [] } && PossibleVoters.AreRecorded(Space);
}

/// <summary>What the leader of a space does next.</summary>
internal closed record SpaceAction
{
    /// <summary>Changes the members of the group.</summary>
    public sealed record Change(ConfigurationChange To) : SpaceAction;

    /// <summary>Hands leadership to another member.</summary>
    public sealed record TransferLeader(NodeId Target) : SpaceAction;

    /// <summary>Records in the table of spaces that the space's Raft group has the wanted members.</summary>
    public sealed record Settle : SpaceAction;

    /// <summary>Makes the space's Raft group refuse all further requests, and then removes the space from the table of spaces.</summary>
    public sealed record End : SpaceAction;
}

/// <summary>
/// Decides how the leader of a space changes the group's members to match the table of spaces. A new member first becomes a learner and
/// gets all data. When all wanted members have the data, one joint-consensus change makes them the voters. So the group never has more than
/// three voters, and never depends on a member that lags behind.
/// </summary>
internal static class SpaceReconfiguration
{
    /// <summary>The next thing to do; null if there is nothing to do, or if an earlier change is still in progress.</summary>
    public static SpaceAction? Next(SpaceLeaderState state)
    {
        if (!state.IsCommitted || state.Configuration.IsJoint)
        {
            return null;
        }

        return state.Space.IsEnding ? new SpaceAction.End() : Move(state);
    }

    private static SpaceAction? Move(SpaceLeaderState state)
    {
        var current = state.Configuration;
        var wanted = SpaceMembers.Wanted(state.Space);
        if (wanted.Voters.IsEmpty)
        {
            return null;
        }

        if (current.Members.Length == wanted.Voters.Length && wanted.Voters.All(current.IsVoter))
        {
            if (!state.IsRecorded)
            {
                return new SpaceAction.Settle();
            }

            if (state.PreferredLeader != state.Self
                && current.IsVoter(state.PreferredLeader)
                && state.Serves(state.PreferredLeader)
                && !state.IsLastResort(state.PreferredLeader))
            {
                return new SpaceAction.TransferLeader(state.PreferredLeader);
            }

            return null;
        }

        var missing = wanted.Members.Where(member => current.Find(member.Id) is null).ToImmutableArray();

        // A node that came back without its data has a new id, but the same name as the member that it replaces.
        var unwanted = current.Members
            .Where(member =>
                wanted.Find(member.Id) is null && (!current.IsVoter(member.Id) || missing.Any(other => other.Name == member.Name)))
            .Select(member => member.Id)
            .ToImmutableArray();
        var successor = current.Voters
            .Where(voter => voter != state.Self && state.Serves(voter))
            .OrderBy(voter => wanted.Find(voter) is null)
            .ThenBy(state.IsLastResort)
            .FirstOrDefault();
        if (!missing.IsEmpty || !unwanted.IsEmpty)
        {
            return missing.Any(member => state.Removed.Contains(member.Id)) && !successor.IsNone
                ? new SpaceAction.TransferLeader(successor)
                : new SpaceAction.Change(new ConfigurationChange(missing, [], unwanted));
        }

        // The change needs a majority of the wanted voters, too. Without one, the group would stop in the middle of the change.
        if (!wanted.Voters.All(voter => current.IsVoter(voter) || (state.Serves(voter) && state.HasConfiguration(voter)))
            || wanted.Voters.Count(state.Serves) <= wanted.Voters.Length / 2)
        {
            return null;
        }

        // If the leader is to be removed, it transfers its leadership first. Otherwise its clients would have to wait for an election.
        return wanted.Find(state.Self) is null && wanted.Find(successor) is not null
            ? new SpaceAction.TransferLeader(successor)
            : new SpaceAction.Change(new ConfigurationChange(
                [],
                [.. wanted.Voters.Where(voter => !current.IsVoter(voter))],
                [.. current.Voters.Where(voter => wanted.Find(voter) is null)]));
    }
}
