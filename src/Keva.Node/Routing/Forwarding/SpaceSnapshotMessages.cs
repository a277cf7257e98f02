using Keva.Journal.Checkpoints;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Store.Checkpoints;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Asks a member of a space to open a snapshot of the space. The answer is a <see cref="SpaceSnapshotState"/>.</summary>
/// <param name="Revision">The revision at which the snapshot shows the keys; 0 for any.</param>
internal sealed record OpenSpaceSnapshot(long Revision)
{
    /// <summary>Whether the answer may have an upper bound. Nodes of release 1.3.0 drop a message with either field.</summary>
    public bool WantsUpperBound { get; init; }
}

/// <summary>A keep-alive message: tells the member to keep the snapshot open. The answer is a <see cref="SpaceSnapshotState"/>.</summary>
internal sealed record KeepSpaceSnapshot(long Number);

/// <summary>Asks for a chunk of the snapshot. Chunks are numbered from 0. The answer is a <see cref="SpaceSnapshotChunk"/>.</summary>
internal sealed record ReadSpaceSnapshot(long Number, long Chunk);

/// <summary>Tells the member to close the snapshot. The answer is a <see cref="SpaceSnapshotState"/>.</summary>
internal sealed record CloseSpaceSnapshot(long Number);

/// <summary>A request that only this member of the space can answer, such as one about a snapshot that it has open.</summary>
internal sealed record AskMember(NodeId Member, object Request);

/// <summary>The state of a snapshot that a member of a space keeps open for another node.</summary>
/// <param name="Error">Why the snapshot is not open; null if it is.</param>
/// <param name="Member">The member.</param>
/// <param name="Number">The number that the member has assigned to the snapshot.</param>
/// <param name="Content">Describes the content. Null while the member is still bringing its checkpoint up to date.</param>
internal sealed record SpaceSnapshotState(KevaFailure? Error, NodeId Member, long Number, StoreMetadata? Content)
{
    /// <summary>The last entry of which the snapshot has changes; null if that is the content's applied entry.</summary>
    public EntryId? UpperBound { get; init; }

    public static SpaceSnapshotState Failed(KevaFailure error) => new(error, NodeId.None, 0, null);
}

/// <summary>A chunk of a snapshot, or the reason why there is none.</summary>
internal sealed record SpaceSnapshotChunk(KevaFailure? Error, CheckpointChunk? Chunk);
