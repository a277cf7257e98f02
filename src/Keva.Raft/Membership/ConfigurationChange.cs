using System.Collections.Immutable;

namespace Keva.Raft.Membership;

/// <summary>
/// A requested change of the Raft configuration. One change may do several things at once. If the set of voters changes, the change goes
/// through a joint configuration (§4.3). Otherwise the change needs only a single log entry.
/// </summary>
/// <param name="Put">Members to add as learners (§4.2.1), or members that get another name or other addresses.</param>
/// <param name="Promote">Learners that become voters.</param>
/// <param name="Remove">Members to remove.</param>
/// <param name="Actors">
/// The new record of the Akka cluster's founder and removed processes; null for no change. Followers cannot request this change.
/// </param>
internal sealed record ConfigurationChange(
    ImmutableArray<RaftMember> Put, ImmutableArray<NodeId> Promote, ImmutableArray<NodeId> Remove, ActorCluster? Actors = null)
{
    /// <summary>
    /// Changes nothing, but writes the current configuration into the log if it is not there yet. This is needed because a joining node
    /// learns configurations only from the log, and a cluster's first configuration is not a log entry.
    /// </summary>
    public static readonly ConfigurationChange ToWriteDown = new([], [], []);

    public static ConfigurationChange ToPut(RaftMember member) => new([member], [], []);

    public static ConfigurationChange ToRemove(NodeId member) => new([], [], [member]);

    /// <summary>The new format version of the commands in the log; null for no change. Followers cannot request this change.</summary>
    public int? CommandVersion { get; init; }

    /// <summary>Voters that become learners. Followers cannot request this change.</summary>
    internal ImmutableArray<NodeId> Demote { get; init; } = [];

    /// <summary>The change is invalid if it takes a vote away, and leaves fewer voters than this.</summary>
    internal int MinVoters { get; init; }

    public static ConfigurationChange ToHaveCommands(int version) => new([], [], []) { CommandVersion = version };

    public static ConfigurationChange ToHaveActors(ActorCluster actors) => new([], [], [], actors);

    /// <summary>Whether the configuration already contains this change.</summary>
    public bool IsIn(ClusterConfiguration configuration) =>
        !configuration.IsJoint
        && Put.All(member => member == configuration.Find(member.Id))
        && Promote.All(configuration.IsVoter)
        && !Demote.Any(configuration.IsVoter)
        && Remove.All(id => configuration.Find(id) is null)
        && (Actors is null || Actors.Equals(configuration.Actors))
        && (CommandVersion is null || CommandVersion == configuration.CommandVersion);

    /// <summary>
    /// Returns the configuration after the change. If the change is invalid, returns null and puts the reason in
    /// <paramref name="problem"/>.
    /// </summary>
    public ClusterConfiguration? ApplyTo(ClusterConfiguration current, out string problem)
    {
        Invariant.Check(!current.IsJoint, "a change begins from a configuration that is not joint");
        problem = Validate(current);
        if (problem.Length > 0)
        {
            return null;
        }

        var put = Put.ToDictionary(member => member.Id);
        var members = current.Members.Select(member => put.GetValueOrDefault(member.Id) ?? member)
            .Concat(Put.Where(member => current.Find(member.Id) is null))
            .Where(member => !Remove.Contains(member.Id))
            .ToArray();
        var voters = members.Select(member => member.Id)
            .Where(id => current.IsVoter(id) || Promote.Contains(id))
            .Except(Demote)
            .ToArray();
        if (voters.Length == 0)
        {
            problem = "no voter would be left";
            return null;
        }

        if (voters.Length < MinVoters && voters.Length < current.Voters.Length)
        {
            problem = $"fewer than {MinVoters} voters would be left";
            return null;
        }

        return ClusterConfiguration.Create(
            members,
            voters,
            learners: members.Select(member => member.Id).Except(voters),
            actors: Actors ?? current.Actors,
            commandVersion: CommandVersion ?? current.CommandVersion);
    }

    private string Validate(ClusterConfiguration current)
    {
        foreach (var id in Promote.Concat(Demote).Concat(Remove))
        {
            if (current.Find(id) is null && !Put.Any(member => member.Id == id))
            {
                return $"{id} is not a member";
            }
        }

        return Put.FirstOrDefault(member =>
            current.Members.Any(other => other.Name == member.Name && other.Id != member.Id && !Remove.Contains(other.Id))) is { } doubled
            ? $"another member already has the name '{doubled.Name}'"
            : "";
    }
}

/// <summary>Why a change of the configuration was refused.</summary>
internal enum ConfigurationRefusal
{
    /// <summary>The change was not refused. It has begun.</summary>
    None = 0,

    NotLeader,

    /// <summary>
    /// Another change is not complete yet. A new leader also gives this answer until it has committed an entry of its own term, because
    /// until then it cannot know whether an earlier change is complete. Try again in a moment.
    /// </summary>
    ChangeUnderWay,

    /// <summary>The leader is handing over its leadership, or the server is stopping.</summary>
    Stopping,

    /// <summary>The leader's disk accepts no writes.</summary>
    DiskFull,

    /// <summary>The change is invalid in the current configuration. The accompanying error message says why.</summary>
    Invalid,

    /// <summary>The change was not completed in time. It may have begun, and it may still take effect.</summary>
    TimedOut,
}
