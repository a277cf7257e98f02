using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Node.Group.State;

namespace Keva.Node.Group.Checkpoints;

/// <summary>
/// Asks the store for a snapshot of its checkpoint, as soon as the state has reached a revision. The asker and the store may both complete
/// the cut, on any thread. The first result counts.
/// </summary>
internal sealed class CheckpointCut(long revision, int chunkBytes)
{
    private readonly TaskCompletionSource<SnapshotOpening> opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile UndoRecords? earlier;

    public long Revision => revision;

    public int ChunkBytes => chunkBytes;

    public Task<SnapshotOpening> Opened => opened.Task;

    /// <summary>Undoes the snapshot's changes after the revision. Null until the state has reached the revision.</summary>
    public UndoRecords? Earlier
    {
        get => earlier;
        set => earlier = value;
    }

    public void Complete(SnapshotOpening opening)
    {
        if (!opened.TrySetResult(opening))
        {
            opening.Snapshot?.Dispose();
        }
    }

    public void Fail(string reason) => Complete(new SnapshotOpening(null, new StorageProblem(StorageProblemKind.Closed, reason)));
}
