using Keva.Journal;
using Keva.Journal.Checkpoints;

namespace Keva.Node.Telemetry.Measuring;

/// <summary>Measures the writes to a checkpoint store, and counts its snapshots.</summary>
internal sealed class MeasuredCheckpointStore(ICheckpointStore inner, CheckpointMetrics metrics, SnapshotCounts snapshots)
    : ICheckpointStore
{
    private long consecutiveFailures;

    public void Load(ICheckpointLoad load) => inner.Load(load);

    public void Write(Func<ReadOnlyMemory<CheckpointChange>> changes, CheckpointMetadata metadata, Action<StorageProblem?> completed)
    {
        var began = metrics.Timestamp();
        var keys = 0;
        inner.Write(Counted, metadata, problem =>
        {
            metrics.RecordWrite(began, keys, problem is null);
            if (problem is null)
            {
                ResetFailures();
            }
            else
            {
                Interlocked.Increment(ref consecutiveFailures);
            }

            completed(problem);
        });

        ReadOnlyMemory<CheckpointChange> Counted()
        {
            var given = changes();
            keys = given.Length;
            return given;
        }
    }

    public void OpenSnapshot(int chunkBytes, Action<SnapshotOpening> completed) => inner.OpenSnapshot(chunkBytes, opening =>
    {
        if (opening.Snapshot is { } snapshot)
        {
            snapshots.SendOpened();
            completed(opening with { Snapshot = new MeasuredSnapshot(snapshot, metrics, snapshots) });
            return;
        }

        snapshots.SendFailed();
        metrics.RecordReadFailure(opening.Problem);
        completed(opening);
    });

    public void BeginReceive(Action<ReceiveOpening> completed)
    {
        snapshots.ReceiveStarted();
        inner.BeginReceive(opening =>
        {
            if (opening.Incoming is { } incoming)
            {
                completed(opening with { Incoming = new MeasuredIncoming(incoming, snapshots) });
                return;
            }

            snapshots.ReceiveFailed();
            completed(opening);
        });
    }

    public void Dispose()
    {
        inner.Dispose();
        ResetFailures();
    }

    private void ResetFailures() => metrics.ResetFailures(Interlocked.Exchange(ref consecutiveFailures, 0));

    private sealed class MeasuredSnapshot(ICheckpointSnapshot inner, CheckpointMetrics metrics, SnapshotCounts snapshots)
        : ICheckpointSnapshot
    {
        private int isDisposed;

        public CheckpointMetadata Metadata => inner.Metadata;

        public long RecordCount => inner.RecordCount;

        public void Read(long chunkNumber, Action<ChunkReading> completed) => inner.Read(chunkNumber, reading =>
        {
            if (reading.Chunk is not null)
            {
                snapshots.ChunkRead();
            }
            else
            {
                snapshots.SendFailed();
                metrics.RecordReadFailure(reading.Problem);
            }

            completed(reading);
        });

        public void Dispose()
        {
            if (Interlocked.Exchange(ref isDisposed, 1) == 0)
            {
                snapshots.SendClosed();
            }

            inner.Dispose();
        }
    }

    private sealed class MeasuredIncoming(IIncomingCheckpoint inner, SnapshotCounts snapshots) : IIncomingCheckpoint
    {
        public void Add(ReadOnlyMemory<CheckpointRecord> records, Action<StorageProblem?> completed) =>
            inner.Add(records, problem =>
            {
                CountFailure(problem);
                completed(problem);
            });

        public void Install(CheckpointMetadata metadata, Action<StorageProblem?> completed) =>
            inner.Install(metadata, problem =>
            {
                CountFailure(problem);
                if (problem is null)
                {
                    snapshots.ReceiveInstalled();
                }

                completed(problem);
            });

        public void Dispose() => inner.Dispose();

        private void CountFailure(StorageProblem? problem)
        {
            if (problem is not null)
            {
                snapshots.ReceiveFailed();
            }
        }
    }
}
