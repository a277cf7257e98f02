using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Raft.Roles;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rules;

/// <summary>
/// Checks the members of the cluster. The log alone decides who they are (chapter 4 of the dissertation). This class stores for each entry
/// which configuration is in force there, and compares that with the configuration that a server uses.
/// </summary>
internal sealed class ConfigurationRules
{
    private static readonly ActiveConfiguration Initial = new(null, EntryId.Zero);

    private readonly Dictionary<EntryId, ActiveConfiguration> activeAt = new() { [EntryId.Zero] = Initial };
    private readonly HashSet<NodeId> removed = [];
    private ClusterConfiguration? first;

    /// <param name="start">The entry after which the group's log begins.</param>
    /// <param name="founders">Null for group 0, whose first configuration is the one that the first server uses.</param>
    public ConfigurationRules(EntryId start, ClusterConfiguration? founders)
    {
        activeAt[start] = Initial;
        Committed = first = founders;
    }

    /// <summary>The latest committed configuration; null before there is a cluster.</summary>
    public ClusterConfiguration? Committed { get; private set; }

    /// <summary>Called when a configuration appears in a log for the first time.</summary>
    public Action<BegunChange>? OnBegun { get; init; }

    /// <summary>Whether a committed change has ever removed this node. The node may be a member again.</summary>
    public bool WasRemoved(NodeId node) => removed.Contains(node);

    /// <summary>Call this for each entry in the log of a server, in order.</summary>
    public void OnHeld(ICheckedServer server, EntryId previous, LogEntry entry)
    {
        if (activeAt.ContainsKey(entry.Id))
        {
            return;
        }

        var before = activeAt[previous];
        if (entry.Kind != EntryKind.Configuration)
        {
            activeAt[entry.Id] = before;
            return;
        }

        Require(
            ClusterConfigurationCodec.TryDecode(entry.Payload.Span, out var next),
            "a configuration can be read",
            $"{entry.Id} in the log of {server.Name}");
        activeAt[entry.Id] = new ActiveConfiguration(next, entry.Id);
        CheckChange(server, before, entry, next);
    }

    /// <summary>Checks that a server uses the latest configuration in its log, committed or not (§4.1).</summary>
    public void CheckActive(ICheckedServer server)
    {
        var core = server.Core;
        var expected = activeAt[core.Log.LastEntry];
        if (expected.Configuration is null && !core.Configuration.Members.IsEmpty)
        {
            first ??= core.Configuration;
            Committed ??= first;
        }

        // A server that joined later does not know the first configuration of the cluster.
        Require(
            core.Configuration.Equals(expected.Configuration ?? first)
                || (expected.Configuration is null && core.Configuration.Members.IsEmpty),
            "the latest configuration in the log is in force",
            $"{server.Name} with the log up to {core.Log.LastEntry} uses {Describe(core.Configuration)} and not "
            + $"{Describe(expected.Configuration ?? first)}");
    }

    /// <summary>Checks that a leader steps down if it is not a voter in a committed configuration (§4.2.2).</summary>
    public void CheckLeader(ICheckedServer server)
    {
        var core = server.Core;
        var isOver = !core.Configuration.IsJoint
            && !core.Configuration.IsVoter(server.Id)
            && activeAt[core.Log.LastEntry].Since.Index <= core.Log.CommitIndex;
        Require(
            !isOver,
            "a leader that was removed steps down",
            $"{server.Name} leads term {core.Term}, but {Describe(core.Configuration)} is committed");
    }

    /// <summary>Call this for each committed entry, in order.</summary>
    public void OnEntryCommitted(LogEntry entry)
    {
        if (entry.Kind == EntryKind.Configuration)
        {
            var configuration = activeAt[entry.Id].Configuration!;
            removed.UnionWith((Committed ?? configuration).Members.Select(member => member.Id).Where(id => configuration.Find(id) is null));
            Committed = configuration;
        }
    }

    /// <summary>Lists the voters and learners, for people.</summary>
    public static string Describe(ClusterConfiguration? configuration) => configuration is null
        ? "none"
        : $"[{Names(configuration, configuration.Voters)}"
            + (configuration.IsJoint ? $" with [{Names(configuration, configuration.OutgoingVoters)}]" : "")
            + (configuration.Learners.IsEmpty ? "]" : $"; learning: {Names(configuration, configuration.Learners)}]");

    private static string Names(ClusterConfiguration configuration, IEnumerable<NodeId> ids) =>
        string.Join(' ', ids.Select(id => $"{configuration.Find(id)?.Name}/{id.ToString()[..4]}"));

    // The first server that has an entry in its log is the leader that has created the entry.
    private void CheckChange(ICheckedServer server, ActiveConfiguration before, LogEntry entry, ClusterConfiguration next)
    {
        var core = server.Core;
        var old = before.Configuration ?? first;
        if (old is null)
        {
            return;
        }

        Require(
            old.IsJoint ? !next.IsJoint && next.Voters.SequenceEqual(old.Voters)
                : next.IsJoint ? next.OutgoingVoters.SequenceEqual(old.Voters)
                : next.Voters.SequenceEqual(old.Voters),
            "voters change through a joint configuration",
            $"{server.Name} puts {Describe(next)} after {Describe(old)} into the log (§4.3)");
        if (core.Role == RoleKind.Leader && core.Term == entry.Term)
        {
            Require(
                before.Since.Index <= core.Log.CommitIndex && core.Log.TermAt(core.Log.CommitIndex) == core.Term,
                "one change of the members at a time",
                $"{server.Name} begins to change to {Describe(next)} at {entry.Id}; "
                + $"{Describe(old)} of {before.Since} may not be committed: "
                + $"the commit index is {core.Log.CommitIndex}");
        }

        OnBegun?.Invoke(new BegunChange(old, before.Since.Term, next, entry.Term));
    }

    /// <param name="Configuration">The configuration; null for the first one of the cluster, which is in no log.</param>
    /// <param name="Since">The entry that contains the configuration.</param>
    private sealed record ActiveConfiguration(ClusterConfiguration? Configuration, EntryId Since);
}

/// <summary>A configuration has appeared in a log for the first time.</summary>
/// <param name="Before">The configuration before it.</param>
/// <param name="TermBefore">The term of the entry with the configuration before it.</param>
/// <param name="After">The new configuration.</param>
/// <param name="TermAfter">The term of the leader that has created the new configuration.</param>
internal sealed record BegunChange(ClusterConfiguration Before, Term TermBefore, ClusterConfiguration After, Term TermAfter);
