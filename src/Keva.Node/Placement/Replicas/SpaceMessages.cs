using Keva.Journal.Checkpoints;
using Keva.Node.Gateway;
using Keva.Node.Routing;
using Keva.Raft;
using Keva.Raft.Driver;
using Keva.Store.Spaces;

namespace Keva.Node.Placement.Replicas;

/// <summary>The space was removed from the table of spaces.</summary>
internal sealed record SpaceDropped
{
    public static readonly SpaceDropped Instance = new();
}

/// <summary>Tells the actor to check whether the space needs any action.</summary>
internal sealed record CheckSpace
{
    public static readonly CheckSpace Instance = new();
}

/// <summary>Group 0 has answered a read of the space's record, which the space's leader began in this term.</summary>
internal sealed record TargetRead(Term Term, ReadOutcome Outcome);

/// <summary>The space has answered a linearizable read, which its leader began in this term after it had seen this record.</summary>
internal sealed record LeadershipRead(Term Term, long RecordRevision, ReadOutcome Outcome);

/// <summary>Group 0 has answered a read of its layout, which began after the space's own layout had this revision.</summary>
internal sealed record LayoutRead(long OwnRevision, ReadOutcome Outcome);

/// <summary>The replica has loaded its data from the disk.</summary>
/// <param name="Route">The route to the replica.</param>
/// <param name="IsComplete">False if this replica must first get the space's data from another member.</param>
/// <param name="OwnTable">Returns the table in the replica's own state.</param>
internal sealed record ReplicaLoaded(SpaceRoute Route, bool IsComplete, Func<SpaceTable> OwnTable);

/// <summary>Another member has reported the status of a space.</summary>
internal sealed record StatusReported(uint Group, SpaceStatus Status);

/// <summary>Asks a replica to start an inspection (<see cref="IReplicaWorkers.Inspection"/>).</summary>
internal sealed record InspectReplica
{
    public static readonly InspectReplica Instance = new();
}

/// <param name="Content">What the replica has after this last entry; null if it could not be read.</param>
internal sealed record ReplicaInspected(uint Group, EntryId LastEntry, ReplicaContent? Content);

/// <summary>
/// Asks for a copy of a group's checkpoint, even if the table lacks that group. The answer is the result of the load, or
/// <see cref="NoCheckpoint"/>.
/// </summary>
internal sealed record PeekCheckpoint(uint Group);

/// <summary>This node has no checkpoint file of the group. A replica creates that file when it first starts.</summary>
internal sealed record NoCheckpoint
{
    public static readonly NoCheckpoint Instance = new();
}

/// <summary>The replica has deleted its data, because the space no longer needs this replica.</summary>
internal sealed record ReplicaGone
{
    public static readonly ReplicaGone Instance = new();
}

/// <summary>
/// This node has confirmed with the main Raft group that its table of spaces is up to date. From now on, the replica may vote.
/// </summary>
internal sealed record TableConfirmed
{
    public static readonly TableConfirmed Instance = new();
}

/// <summary>
/// Stop the replica, but keep its data, which begins a new Raft group or is set aside. The answer is <see cref="ReplicaRetired"/>.
/// </summary>
internal sealed record RetireReplica
{
    public static readonly RetireReplica Instance = new();
}

/// <param name="Log">The replica's log, which the journal cannot read again while the node runs.</param>
internal sealed record ReplicaRetired(RecoveredLog Log);

/// <summary>
/// Asks for the checkpoint of a space that waits for a backup on this node. The answer is the <see cref="ICheckpointStore"/>, as soon as it
/// is open.
/// </summary>
internal sealed record OpenRefill(uint Group);

/// <summary>The checkpoint of a space with a refill is complete and durable.</summary>
internal sealed record RefillDone(uint Group);
