using System.Text;
using Keva.Journal.Checkpoints;
using Keva.Raft;
using Keva.Raft.Membership;

namespace Keva.Tests.Node.Backups.Files;

/// <summary>A snapshot with the given keys.</summary>
internal sealed class FakeSnapshot(string[] keys, int chunk, long revision) : ICheckpointSnapshot
{
    private readonly CheckpointRecord[][] chunks =
        keys.Length == 0 ? [[]] : [.. keys.Select(key => new CheckpointRecord(Encoding.UTF8.GetBytes(key), default, 1, 1, 1)).Chunk(chunk)];

    public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public CheckpointMetadata Metadata { get; } =
        new(new EntryId(new LogIndex(9), new Term(1)), revision, StateHash: 5, ClusterConfiguration.Empty);

    public long RecordCount => keys.Length;

    public void Read(long chunkNumber, Action<ChunkReading> completed) =>
        completed(new ChunkReading(new CheckpointChunk(chunkNumber, chunks[chunkNumber], chunkNumber + 1 == chunks.Length), null));

    public void Dispose() => Closed.TrySetResult();
}
