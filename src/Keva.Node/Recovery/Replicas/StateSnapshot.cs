using Keva.Journal.Checkpoints;
using Keva.Node.Group.Checkpoints;
using Keva.Raft.Membership;
using Keva.Store;

namespace Keva.Node.Recovery.Replicas;

/// <summary>
/// Presents a state in memory as a snapshot. This lets a backup or a rebuild read the state of a stopped replica in the same way as a
/// checkpoint. The chunks can only be read sequentially.
/// </summary>
internal sealed class StateSnapshot(StateMachine state) : ICheckpointSnapshot
{
    /// <summary>The size of a chunk, far below the limit for one part in the backup format.</summary>
    private const int ChunkBytes = 1 << 20;

    private readonly IEnumerator<KeyValueRecord> records = ((IEnumerable<KeyValueRecord>)state.From(default)).GetEnumerator();

    public CheckpointMetadata Metadata { get; } = CheckpointRecords.Describe(state.Describe(), ClusterConfiguration.Empty);

    public long RecordCount => state.Describe().RecordCount;

    public void Read(long chunkNumber, Action<ChunkReading> completed)
    {
        var chunk = new List<CheckpointRecord>();
        var isLast = false;
        for (var bytes = 0; bytes < ChunkBytes && !isLast;)
        {
            isLast = !records.MoveNext();
            if (!isLast)
            {
                chunk.Add(CheckpointRecords.From(records.Current));
                bytes += chunk[^1].Size;
            }
        }

        completed(new ChunkReading(new CheckpointChunk(chunkNumber, [.. chunk], isLast), null));
    }

    public void Dispose() => records.Dispose();
}
