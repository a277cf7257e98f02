using Keva.Node.Base;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Store.Commands;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Group.Upgrades;

/// <summary>
/// Brings a cluster that an older release has left below <see cref="CommandVersions.Floor"/> up to that version. Until then, this node
/// serves nothing, and as a leader it logs no command. Only the version of group 0 counts: the other groups wait for a read of group 0.
/// </summary>
/// <remarks>
/// A majority is enough for the raise, so that a dead member does not block it. A member that returns with too old a program is refused.
/// But members of 1.3.0 can serve at a lower version, and their operator may still want to go back. So while such a member is connected,
/// this node leaves the raise to <c>keva cluster upgrade</c>. It may have to win an election, because it has the longest log. It then hands
/// its leadership to such a member.
/// </remarks>
internal sealed class VersionFloor(
    GroupId group, RaftCore core, IReadOnlyDictionary<NodeId, PeerConnected> connected, TimeSpan started, ILogger logger)
{
    /// <summary>How long a node waits for the connections to all members, before it takes a silent member for stopped.</summary>
    private static readonly TimeSpan ConnectTime = TimeSpan.FromSeconds(3);

    private string? lastLogged;

    /// <summary>Whether the log lacks the entry that raises the version.</summary>
    public bool NeedsRaise => IsBelow(core.Configuration);

    /// <summary>Why this node does not serve yet; null once the raise is committed, or if the cluster needs none.</summary>
    public string? WhyWaiting
    {
        get
        {
            if (IsHeldBack)
            {
                return AskForUpgrade();
            }

            var isUncommitted = !core.IsConfigurationCommitted && IsBelow(core.PreviousConfiguration);
            return NeedsRaise || isUncommitted
                ? $"the cluster's data is from an older release, and rises to command version {CommandVersions.Floor} "
                    + "once a majority of the voters runs this release"
                : null;
        }
    }

    private bool IsHeldBack => NeedsRaise && OlderMembers.Any();

    private IEnumerable<RaftMember> OlderMembers => core.Configuration.Members
        .Where(member => connected.TryGetValue(member.Id, out var peer) && !peer.Abilities.HasFlag(NodeAbilities.VersionFloor));

    /// <summary>The voter of 1.3.0 that should lead instead of this node; null if there is none.</summary>
    public NodeId? FindOlderSuccessor() => !IsHeldBack
        ? null
        : core.Followers
            .Where(follower => follower is { IsActive: true, CanPersist: true } && core.Configuration.IsVoter(follower.Id))
            .Where(follower => OlderMembers.Any(member => member.Id == follower.Id))
            .OrderByDescending(follower => follower.MatchIndex)
            .Select(follower => (NodeId?)follower.Id)
            .FirstOrDefault();

    /// <summary>The change that a leader must make now, while <see cref="NeedsRaise"/> holds; null if the leader must wait.</summary>
    public ConfigurationChange? Raise(NodeId self, TimeSpan now)
    {
        var knowsAllMembers = core.Configuration.Members.All(member => member.Id == self || connected.ContainsKey(member.Id));
        if (IsHeldBack || (!knowsAllMembers && now - started < ConnectTime))
        {
            return null;
        }

        return ConfigurationChange.ToHaveCommands(CommandVersions.Floor);
    }

    /// <summary>Logs what the operator must do, whenever that changes.</summary>
    public void Report()
    {
        var request = IsHeldBack ? AskForUpgrade() : null;
        if (request is not null && request != lastLogged)
        {
            NodeLog.WaitingForUpgrade(logger, request);
        }

        lastLogged = request;
    }

    // A node that is joining has no configuration yet.
    private bool IsBelow(ClusterConfiguration configuration) =>
        group == GroupId.Zero && !configuration.Members.IsEmpty && configuration.CommandVersion < CommandVersions.Floor;

    private string AskForUpgrade()
    {
        var older = OlderMembers.OrderBy(member => member.Name, StringComparer.Ordinal).ToArray();
        var names = string.Join(", ", older.Select(member => member.Name));
        return $"the cluster has command version {core.Configuration.CommandVersion}, and this release needs {CommandVersions.Floor}. "
            + $"Run 'keva cluster upgrade --address {older[0].HttpAddress}', or restart these members with this release: {names}";
    }
}
