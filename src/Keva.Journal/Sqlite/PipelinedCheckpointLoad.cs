using System.Collections.Concurrent;
using Keva.Journal.Checkpoints;

namespace Keva.Journal.Sqlite;

/// <summary>
/// Delivers the records of a checkpoint on a thread of its own. So the receiver processes some records while the next ones are being read,
/// and a large checkpoint loads on two cores. Disposing waits until all records were delivered.
/// </summary>
internal sealed class PipelinedCheckpointLoad : IDisposable
{
    // The reading thread may get this many chunks ahead of the delivering thread, which is enough to keep both busy. A chunk ends after
    // about a thousand records or one MiB, whichever comes first.
    private const int ChunksAhead = 8;

    private readonly ICheckpointLoad load;
    private readonly BlockingCollection<CheckpointRecord[]> chunks = new(ChunksAhead);
    private readonly Thread thread;

    public PipelinedCheckpointLoad(ICheckpointLoad load)
    {
        this.load = load;
        thread = new Thread(Deliver) { IsBackground = true, Name = "keva-load" };
        thread.Start();
    }

    /// <summary>Call this once, before the first records.</summary>
    public void Describe(CheckpointMetadata metadata, long recordCount) => load.Describe(metadata, recordCount);

    public void Records(CheckpointRecord[] records) => chunks.Add(records);

    public void Dispose()
    {
        chunks.CompleteAdding();
        thread.Join();
        chunks.Dispose();
    }

    private void Deliver()
    {
        foreach (var records in chunks.GetConsumingEnumerable())
        {
            load.Records(records);
        }
    }
}
