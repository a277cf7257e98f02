using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;
using Keva.Simulator.Workload;
using Keva.Store;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rules;

/// <summary>Checks how spaces begin and end in the committed log of group 0, and keeps the rules of each space.</summary>
/// <param name="onFaultPoint">Called for each step in the life of a space, while the step of the node that took it is checked.</param>
/// <param name="applier">Applies the commands of the spaces.</param>
internal sealed class SpaceTableRules(Action<SpaceFaultPoint> onFaultPoint, CommandApplier applier)
{
    private readonly Dictionary<GroupId, SpaceRules> groups = [];
    private SpaceTable table = SpaceTable.Empty;
    private ClusterConfiguration lastMembers = ClusterConfiguration.Empty;

    /// <summary>The rules of a space that group 0 has created.</summary>
    public SpaceRules this[GroupId group] => groups[group];

    /// <summary>The spaces after the last committed entry.</summary>
    public SpaceTable Table => table;

    /// <summary>The committed state of each space in the table.</summary>
    public IEnumerable<StateMachine> States => table.All.Select(space => groups[new GroupId(space.Group)].State);

    /// <summary>Whether all keys are where they are wanted, no group has closed keys, and the groups without keys have ended.</summary>
    public bool IsMoveOver => table.StoredLayout is not { } layout
        || (layout.IsSettled && States.All(state => state.Spaces.StoredLayout?.Slice is null)
            && table.All.All(space => layout.Groups.Contains(space.Name, StringComparer.Ordinal)));

    /// <summary>Call this when group 0 commits a configuration.</summary>
    /// <param name="members">The configuration.</param>
    /// <param name="hasData">Whether a node still has its data.</param>
    public void OnMembers(ClusterConfiguration members, Func<NodeId, bool> hasData)
    {
        foreach (var space in table.All.Where(space => !space.IsEnding))
        {
            var voters = groups[new GroupId(space.Group)].Voters.Voters;
            bool HasMajorityIn(ClusterConfiguration cluster) =>
                voters.Count(voter => cluster.Find(voter) is not null && hasData(voter)) > voters.Length / 2;
            Require(
                HasMajorityIn(members) || !HasMajorityIn(lastMembers),
                "no removal takes a space's majority",
                $"group {space.Group} is {ConfigurationRules.Describe(groups[new GroupId(space.Group)].Voters)}, and should be "
                + $"{ConfigurationRules.Describe(SpaceMembers.Wanted(space))}, but the cluster is {ConfigurationRules.Describe(members)}");
        }

        lastMembers = members;
    }

    /// <summary>Call this once for each committed entry of group 0, in order.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="state">The state of group 0 after the entry.</param>
    public void OnCommitted(EntryId entry, StateMachine state)
    {
        if (!ReferenceEquals(table, state.Spaces))
        {
            OnTable(entry, state);
        }

        foreach (var space in table.All)
        {
            Require(
                !state.TryGet(SpaceClients.StrayKey, out _) || !SpaceClients.StrayKey.StartsWith(space.Prefix.Span),
                "group 0 has no key of a space",
                $"after {entry}, group 0 has a key with the prefix of group {space.Group}");
        }
    }

    private void OnTable(EntryId entry, StateMachine state)
    {
        foreach (var space in state.Spaces.All)
        {
            if (table.Named(space.Name) is not { } before)
            {
                OnCreated(entry, space, state.Revision);
            }
            else if (space.RecordRevision != before.RecordRevision)
            {
                Require(space.Group == before.Group, "spaces never overlap", $"{entry} creates a space over group {before.Group}");
                onFaultPoint(
                    space.IsEnding ? SpaceFaultPoint.EndIsOrdered
                    : space.Wanted.Span.SequenceEqual(before.Wanted.Span) ? SpaceFaultPoint.MoveIsSettled
                    : SpaceFaultPoint.MoveIsOrdered);
            }
        }

        foreach (var dropped in table.All.Where(space => state.Spaces.Named(space.Name) is null))
        {
            groups[new GroupId(dropped.Group)].OnDropped(state.Revision);
            onFaultPoint(SpaceFaultPoint.SpaceIsDropped);
        }

        table = state.Spaces;
    }

    private void OnCreated(EntryId entry, Space space, long revision)
    {
        Require(
            space.Start == new SpaceStart(entry.Index.Value, entry.Term.Value, revision),
            "a space begins where group 0 creates it",
            $"{entry} with revision {revision} creates a space that begins at {space.Start}");
        Require(
            groups.TryAdd(new GroupId(space.Group), new SpaceRules(space, onFaultPoint, applier)),
            "a group id is never used again",
            $"{entry} creates group {space.Group} a second time");
        Require(
            lastMembers.Members.IsEmpty || SpaceMembers.Known(space).Voters.All(voter => lastMembers.Find(voter) is not null),
            "no group is founded on a removed member",
            $"{entry} founds {ConfigurationRules.Describe(SpaceMembers.Known(space))} in {ConfigurationRules.Describe(lastMembers)}");
        onFaultPoint(SpaceFaultPoint.SpaceIsCreated);
    }
}
