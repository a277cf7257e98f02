using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Log;
using Keva.Raft.Membership;
using Keva.Simulator.Plans;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Spaces;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Rules;

/// <summary>
/// Checks the Raft group of one space. The group must keep the same <see cref="RaftRules"/> as group 0. A separate state machine applies
/// each committed entry, so that the states of the replicas and the revisions at the space's end can be checked.
/// </summary>
internal sealed class SpaceRules
{
    private readonly Space space;
    private readonly Action<SpaceFaultPoint> onFaultPoint;
    private readonly CommandApplier applier;
    private readonly StateMachine model;
    private readonly List<UInt128> hashes;
    private readonly HashSet<ProposalOrigin> origins = [];

    // The latest replica on each node, whether or not it still runs.
    private readonly Dictionary<NodeId, ICheckedServer> replicas = [];

    // For each node, the highest index in any log that it has deleted.
    private readonly Dictionary<NodeId, LogIndex> deletedThrough = [];
    private long revisionAtEnd;

    public SpaceRules(Space space, Action<SpaceFaultPoint> onFaultPoint, CommandApplier applier)
    {
        (this.space, this.onFaultPoint, this.applier) = (space, onFaultPoint, applier);
        model = new StateMachine(space.Start);
        hashes = [model.StateHash];
        Start = new EntryId(new LogIndex(space.Start.Index), new Term(space.Start.Term));
        Raft = new RaftRules(HasStored, Start)
        {
            OnCommitted = OnCommitted,
            Configurations = new ConfigurationRules(Start, SpaceMembers.Known(space)) { OnBegun = OnChangeBegun },
        };
    }

    public RaftRules Raft { get; }

    /// <summary>The entry of group 0 that has created the space. The space's log begins after it.</summary>
    public EntryId Start { get; }

    /// <summary>The revision after the last committed entry.</summary>
    public long Revision => model.Revision;

    /// <summary>The state after the last committed entry. Callers must only read it.</summary>
    public StateMachine State => model;

    /// <summary>The latest committed configuration.</summary>
    public ClusterConfiguration Voters => Raft.Configurations.Committed ?? SpaceMembers.Known(space);

    public bool IsDropped { get; private set; }

    /// <summary>How many keys have expired after the group's end.</summary>
    public int ExpiredAfterEnd { get; private set; }

    private bool HasEnded => !model.Spaces.IsEmpty;

    public void OnStarted(ICheckedServer replica) => replicas[replica.Id] = replica;

    /// <summary>A node deletes its log, which ends at this index.</summary>
    public void OnLogDeleted(NodeId node, LogIndex last) =>
        deletedThrough[node] = LogIndex.Max(last, deletedThrough.GetValueOrDefault(node));

    /// <summary>Call this whenever the consensus of a replica has done something.</summary>
    public void Check(ICheckedServer replica)
    {
        var hadLeader = Raft.Elections > 0;
        Raft.Check(replica);
        if (!hadLeader && Raft.Elections > 0)
        {
            onFaultPoint(SpaceFaultPoint.FirstLeaderIsElected);
        }
    }

    /// <summary>Checks that replicas have equal states at equal indexes.</summary>
    public void CheckState(string replica, StateMachine state)
    {
        // The replica is waiting for its first snapshot.
        if (state.AppliedIndex == 0)
        {
            return;
        }

        var position = (int)(state.AppliedIndex - space.Start.Index);
        Require(position < hashes.Count, "apply only what is committed", $"{replica} has applied {state.AppliedIndex}");
        Require(
            position >= 0 && state.StateHash == hashes[position],
            "equal states at equal indexes",
            $"{replica} at {state.AppliedIndex} has the hash {state.StateHash}");
    }

    /// <summary>Group 0 has removed the space from its table, with this revision.</summary>
    public void OnDropped(long revision)
    {
        Require(HasEnded, "a space ends in its own log first", $"group 0 has dropped group {space.Group}, which has not ended");
        Require(
            revisionAtEnd <= revision,
            "revisions continue above those of a deleted space",
            $"group {space.Group} has ended at revision {revisionAtEnd}, but group 0 continues after {revision}");
        IsDropped = true;
    }

    // A leader may count an acknowledgement that was sent before the node deleted its log.
    private bool HasStored(NodeId node, EntryId id) =>
        id.Index <= deletedThrough.GetValueOrDefault(node) || (replicas.TryGetValue(node, out var replica) && replica.HoldsDurably(id));

    private void OnCommitted(LogEntry entry)
    {
        var hadEnded = HasEnded;
        var changes = new List<KeyChange>();
        if (entry.Kind == EntryKind.Command)
        {
            // A node recognises its own write by the origin. So it could answer a client with the result of any entry of the same origin.
            var result = applier.Apply(space.Group, model, entry, changes);
            Require(
                result.Origin == default || origins.Add(result.Origin),
                "no two writes have the same origin",
                $"{entry.Id} of group {space.Group} has the origin of an earlier entry");
        }
        else
        {
            model.ApplyEmpty(entry.Index.Value, entry.Term.Value);
        }

        hashes.Add(model.StateHash);
        changes.RemoveAll(change => SystemKeys.Contains(change.Record.Key.Span));
        if (hadEnded && changes.Count > 0)
        {
            Require(
                changes.TrueForAll(change => change.Kind == KeyChangeKind.Ended),
                "a group that has ended takes no writes",
                $"{entry.Id} changes a key of group {space.Group}");
            ExpiredAfterEnd += changes.Count;
        }

        if (HasEnded && !hadEnded)
        {
            revisionAtEnd = model.Revision;
            onFaultPoint(SpaceFaultPoint.GroupEnds);
        }
    }

    private void OnChangeBegun(BegunChange change)
    {
        if (change.After.IsJoint)
        {
            onFaultPoint(SpaceFaultPoint.VotersBeginToChange);
        }
        else if (change.Before.IsJoint)
        {
            onFaultPoint(SpaceFaultPoint.VotersHaveChanged);
        }
        else if (change.After.Learners.Except(change.Before.Learners).Any())
        {
            onFaultPoint(SpaceFaultPoint.LearnerIsAdded);
        }
    }
}
