using Keva.Raft;
using Keva.Raft.History;
using Keva.Raft.Membership;

namespace Keva.Journal.Checkpoints;

/// <summary>
/// A key with its value, revisions and version, as stored in a checkpoint. The bytes of the key and the value must not be modified.
/// </summary>
internal readonly record struct CheckpointRecord(
    ReadOnlyMemory<byte> Key,
    ReadOnlyMemory<byte> Value,
    long CreateRevision,
    long ModRevision,
    long Version)
{
    // The bytes for the lengths of key and value, the two revisions, and the version.
    private const int Overhead = (2 * sizeof(int)) + (3 * sizeof(long));

    /// <summary>How many bytes the record takes in a file or a message.</summary>
    public int Size => Overhead + Key.Length + Value.Length;
}

/// <summary>
/// Holds a key that has changed since the last checkpoint, and that key's new record. The record is null if the key was deleted.
/// </summary>
internal readonly record struct CheckpointChange(ReadOnlyMemory<byte> Key, CheckpointRecord? Record)
{
    /// <summary>
    /// If not null, the change deletes all keys from <see cref="Key"/> up to, but not including, this key. Such changes must come first in
    /// a delta, and take effect before the others.
    /// </summary>
    internal byte[]? RangeEnd { get; init; }
}

/// <summary>Describes the state that a checkpoint contains.</summary>
/// <param name="Applied">The last log entry that was applied to the state.</param>
/// <param name="Revision">The revision of the store after that entry.</param>
/// <param name="StateHash">The hash of the state after that entry.</param>
/// <param name="Configuration">The Raft configuration at that entry.</param>
internal sealed record CheckpointMetadata(EntryId Applied, long Revision, UInt128 StateHash, ClusterConfiguration Configuration)
{
    /// <summary>The recent terms. They end before <see cref="Applied"/> if an older release has written the checkpoint since.</summary>
    internal TermHistory Terms { get; init; } = TermHistory.Empty;
}

/// <summary>A part of a snapshot: consecutive records in the order of their keys.</summary>
/// <param name="Number">The number of the chunk, counted from 0.</param>
/// <param name="Records">
/// The records. The receiver owns the array. The array is empty only in the single chunk of an empty snapshot.
/// </param>
/// <param name="IsLast">Whether this is the last chunk.</param>
internal sealed record CheckpointChunk(long Number, CheckpointRecord[] Records, bool IsLast);
