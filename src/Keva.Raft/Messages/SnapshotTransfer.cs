using Keva.Raft.Membership;

namespace Keva.Raft.Messages;

/// <summary>
/// One chunk of a snapshot (§5, figure 5.3). <paramref name="Snapshot"/> is the last entry that the snapshot contains,
/// and <paramref name="Configuration"/> is the configuration at that entry. Chunks are numbered from zero.
/// </summary>
internal sealed record InstallSnapshotRequest(
    Term Term,
    EntryId Snapshot,
    ClusterConfiguration Configuration,
    long ChunkNumber,
    ReadOnlyMemory<byte> Data,
    bool IsLast) : RaftMessage(Term);

/// <summary>
/// The follower has stored all chunks before <paramref name="NextChunk"/>. The leader continues with that chunk, even after a lost
/// connection. If <paramref name="Installed"/> is true, the whole snapshot is installed and durable.
/// </summary>
internal sealed record InstallSnapshotResponse(Term Term, EntryId Snapshot, long NextChunk, bool Installed)
    : RaftMessage(Term)
{
    /// <summary>How many bytes of further chunks may be under way. With zero, the leader sends one chunk at a time.</summary>
    internal long WindowBytes { get; init; }
}
