using Keva.Journal.Checkpoints;
using Keva.Raft;

namespace Keva.Journal.Sqlite;

/// <summary>A checkpoint that is being received into a file of its own. All work runs on the store's thread.</summary>
internal sealed class SqliteIncomingCheckpoint(SqliteCheckpointStore store, string path) : IIncomingCheckpoint
{
    private static readonly StorageProblem Ended = new(
        StorageProblemKind.Closed,
        "the incoming checkpoint was closed, or another one has replaced it");

    private CheckpointFile? file = CheckpointFile.Create(path);
    private CheckpointTotals totals;
    private bool isComplete;
    private bool hasEnded;

    /// <summary>The file that receives the records. Only the store's thread may use it.</summary>
    internal CheckpointFile ReceivingFile => file!;

    public void Add(ReadOnlyMemory<CheckpointRecord> records, Action<StorageProblem?> completed) =>
        store.Post(() => completed(RunGuarded(() =>
        {
            Invariant.Check(file is not null, "records arrive before the checkpoint is installed");
            file.Add(records.Span, ref totals);
        })));

    public void Install(CheckpointMetadata metadata, Action<StorageProblem?> completed) =>
        store.Post(() => completed(RunGuarded(() =>
        {
            Complete(metadata);
            store.Replace(path);
            hasEnded = true;
        })));

    public void Dispose() => store.Post(End);

    /// <summary>Deletes the received records, unless they were installed.</summary>
    public void End()
    {
        if (!hasEnded)
        {
            hasEnded = true;
            file?.Dispose();
            store.Discard(this);
        }
    }

    private void Complete(CheckpointMetadata metadata)
    {
        if (isComplete)
        {
            // This is a retry. An earlier call completed the file, but then failed to replace the old checkpoint with it.
            return;
        }

        file!.WriteMetadata(metadata, totals);
        file.Dispose();
        file = null;
        CheckpointFile.Sync(path);
        isComplete = true;
    }

    private StorageProblem? RunGuarded(Action step) => hasEnded ? Ended : StorageProblem.Catch(path, step);
}
