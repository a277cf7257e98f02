using Keva.Journal.Checkpoints;
using Keva.Node.Group.Checkpoints;
using Keva.Raft.Driver;
using Keva.Store.Checkpoints;
using Keva.Store.Snapshots;

namespace Keva.Node.Group.Snapshots;

/// <summary>
/// Checks the chunks of a snapshot as they arrive, and keeps none of their records. The first chunk is the header; the others contain
/// records.
/// </summary>
internal sealed class IncomingSnapshot(SnapshotDescription description)
{
    private StateMachineLoader? loader;

    public SnapshotDescription Description { get; } = description;

    public CheckpointMetadata? Metadata { get; private set; }

    /// <summary>
    /// Takes the next chunk. Returns its records, which the caller writes to the checkpoint; the header has none. Returns null if this is
    /// not a chunk of this snapshot.
    /// </summary>
    public CheckpointRecord[]? AddChunk(long chunkNumber, ReadOnlyMemory<byte> data)
    {
        if (chunkNumber == 0)
        {
            return ReadHeader(data) ? [] : null;
        }

        if (loader is null || !SnapshotChunkCodec.TryReadRecords(data, out var chunk))
        {
            return null;
        }

        var records = new CheckpointRecord[chunk.Count];
        var i = 0;
        foreach (var record in chunk)
        {
            if (!loader.Add(record))
            {
                return null;
            }

            records[i++] = new CheckpointRecord(
                record.Key.ToArray(), record.Value.ToArray(), record.CreateRevision, record.ModRevision, record.Version);
        }

        return records;
    }

    /// <summary>Returns how the received records differ from what the header announced; null if they match.</summary>
    public string? Complete()
    {
        var result = loader?.Complete();
        if (result is null)
        {
            return "it has no header";
        }

        return result.Problem == LoadProblem.None ? null : result.Detail;
    }

    private bool ReadHeader(ReadOnlyMemory<byte> data)
    {
        if (!SnapshotChunkCodec.TryReadHeader(data.Span, out var header)
            || header.AppliedIndex != Description.LastEntry.Index.Value
            || header.AppliedTerm != Description.LastEntry.Term.Value)
        {
            return false;
        }

        Metadata = CheckpointRecords.Describe(header, Description.Configuration) with { Terms = Description.Terms };
        loader = new StateMachineLoader(header) { OnlyVerifies = true };
        return true;
    }
}
