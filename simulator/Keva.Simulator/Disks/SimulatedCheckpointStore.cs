using Keva.Journal;
using Keva.Journal.Checkpoints;
using Keva.Raft;

namespace Keva.Simulator.Disks;

/// <summary>
/// A checkpoint store for the simulator. It follows the same contract as <see cref="SqliteCheckpointStore"/>, but its
/// disk is a <see cref="SimulatedCheckpointDisk"/>, and its work is done in virtual time. Only one thread may use it.
/// </summary>
internal sealed class SimulatedCheckpointStore : ICheckpointStore
{
    private static readonly StorageProblem Full = new(StorageProblemKind.DiskFull, "simulated checkpoint: the disk is full");
    private static readonly StorageProblem Failed = new(StorageProblemKind.InputOutput, "simulated checkpoint: the disk failed");
    private static readonly StorageProblem Damaged = new(StorageProblemKind.Corrupt, "simulated checkpoint: it is damaged");
    private static readonly StorageProblem Closed = new(StorageProblemKind.Closed, "simulated checkpoint: it was closed or replaced");

    private readonly SimulatedCheckpointDisk disk;
    private readonly Action<TimeSpan, Action> schedule;
    private readonly Random random;
    private readonly Queue<Work> work = [];
    private readonly List<Snapshot> snapshots = [];
    private Incoming? incoming;
    private bool busy;
    private bool broken;
    private bool ended;

    /// <param name="disk">The disk, which may contain data from earlier runs of the node. Only one store at a time may use it.</param>
    /// <param name="schedule">Runs an action after some virtual time.</param>
    /// <param name="random">Decides how long operations take, and what a crash leaves of an unfinished write.</param>
    public SimulatedCheckpointStore(SimulatedCheckpointDisk disk, Action<TimeSpan, Action> schedule, Random random)
    {
        this.disk = disk;
        this.schedule = schedule;
        this.random = random;
    }

    /// <summary>
    /// A pending operation. OnCrash applies the operation to the disk without reporting a result. It simulates a crash that comes just
    /// after the write.
    /// </summary>
    private readonly record struct Work(Action Step, Action? OnCrash);

    public void Load(ICheckpointLoad load) => Post(() =>
    {
        if (disk.IsDamaged || broken)
        {
            load.Refused(broken ? Failed : Damaged);
            return;
        }

        if (disk.Metadata is { } metadata)
        {
            load.Describe(metadata, disk.Records.Count);
        }

        foreach (var chunk in disk.Records.Values.Chunk(1000))
        {
            load.Records(chunk);
        }

        load.Loaded(disk.Metadata);
    });

    public void Write(Func<ReadOnlyMemory<CheckpointChange>> changes, CheckpointMetadata metadata, Action<StorageProblem?> completed)
    {
        Post(
            () =>
            {
                var problem = Problem();
                if (problem is null)
                {
                    Apply(changes(), metadata);
                }

                completed(problem);
            },
            onCrash: () => Apply(changes(), metadata));
    }

    public void OpenSnapshot(int chunkBytes, Action<SnapshotOpening> completed) => Post(() =>
    {
        if (disk.Metadata is not { } metadata)
        {
            completed(default);
            return;
        }

        var snapshot = new Snapshot(this, metadata, SplitIntoChunks([.. disk.Records.Values], chunkBytes));
        snapshots.Add(snapshot);
        completed(new SnapshotOpening(snapshot, Problem: null));
    });

    public void BeginReceive(Action<ReceiveOpening> completed) => Post(() =>
    {
        if (Problem() is { } problem)
        {
            completed(new ReceiveOpening(Incoming: null, problem));
            return;
        }

        incoming = new Incoming(this);
        completed(new ReceiveOpening(incoming, Problem: null));
    });

    /// <summary>
    /// Simulates a crash of the process or a power failure. An unfinished write reaches the disk either completely or not at all. No
    /// results are reported after this.
    /// </summary>
    public void Crash()
    {
        if (!ended && work.TryPeek(out var current) && Problem() is null && random.Next(2) == 0)
        {
            current.OnCrash?.Invoke();
        }

        ended = true;
    }

    /// <summary>Finishes all requested work, and then stops the store.</summary>
    public void Dispose()
    {
        while (!ended && work.TryDequeue(out var next))
        {
            next.Step();
        }

        ended = true;
    }

    private static CheckpointRecord[][] SplitIntoChunks(CheckpointRecord[] records, int chunkBytes)
    {
        var chunks = new List<CheckpointRecord[]>();
        var first = 0;
        var bytes = 0L;
        for (var i = 0; i < records.Length; i++)
        {
            if (bytes + records[i].Size > chunkBytes && i > first)
            {
                chunks.Add(records[first..i]);
                first = i;
                bytes = 0;
            }

            bytes += records[i].Size;
        }

        return [.. chunks, records[first..]];
    }

    private void Post(Action step, Action? onCrash = null)
    {
        if (!ended)
        {
            work.Enqueue(new Work(step, onCrash));
            ScheduleNext();
        }
    }

    private void ScheduleNext()
    {
        if (busy || ended || work.Count == 0)
        {
            return;
        }

        busy = true;
        schedule(disk.MinimumLatency + (disk.MaximumLatency - disk.MinimumLatency) * random.NextDouble(), () =>
        {
            busy = false;
            if (!ended && work.TryDequeue(out var next))
            {
                next.Step();
                ScheduleNext();
            }
        });
    }

    private StorageProblem? Problem()
    {
        broken |= disk.IsFailing;
        if (broken)
        {
            return Failed;
        }

        return disk.IsFull ? Full : null;
    }

    private void Apply(ReadOnlyMemory<CheckpointChange> changes, CheckpointMetadata metadata)
    {
        var records = disk.Records.ToBuilder();
        foreach (ref readonly var change in changes.Span)
        {
            if (change is { RangeEnd: { } end, Key: var from })
            {
                records.RemoveRange(
                    [.. records.Keys.Where(key => key.Span.SequenceCompareTo(from.Span) >= 0 && key.Span.SequenceCompareTo(end) < 0)]);
            }
            else if (change.Record is { } record)
            {
                records[change.Key] = record;
            }
            else
            {
                records.Remove(change.Key);
            }
        }

        disk.Records = records.ToImmutable();
        disk.Metadata = metadata;
    }

    private sealed class Snapshot(SimulatedCheckpointStore store, CheckpointMetadata metadata, CheckpointRecord[][] chunks)
        : ICheckpointSnapshot
    {
        private bool isClosed;

        public CheckpointMetadata Metadata => metadata;

        public long RecordCount => chunks.Sum(chunk => (long)chunk.Length);

        public void Read(long chunkNumber, Action<ChunkReading> completed) => store.Post(() =>
        {
            if (isClosed)
            {
                completed(new ChunkReading(Chunk: null, Closed));
                return;
            }

            Invariant.Check(chunkNumber >= 0 && chunkNumber < chunks.Length, "the requested chunk belongs to the snapshot");
            completed(new ChunkReading(
                new CheckpointChunk(chunkNumber, [.. chunks[chunkNumber]], chunkNumber == chunks.Length - 1), Problem: null));
        });

        public void Dispose()
        {
            isClosed = true;
            store.snapshots.Remove(this);
        }
    }

    private sealed class Incoming(SimulatedCheckpointStore store) : IIncomingCheckpoint
    {
        private readonly SortedDictionary<ReadOnlyMemory<byte>, CheckpointRecord> records = new(
            SimulatedCheckpointDisk.NoRecords.KeyComparer);

        public void Add(ReadOnlyMemory<CheckpointRecord> added, Action<StorageProblem?> completed) => store.Post(() =>
        {
            var problem = Problem();
            if (problem is null)
            {
                foreach (ref readonly var record in added.Span)
                {
                    records[record.Key] = record;
                }
            }

            completed(problem);
        });

        public void Install(CheckpointMetadata metadata, Action<StorageProblem?> completed) => store.Post(
            () =>
            {
                var problem = Problem();
                if (problem is null)
                {
                    Replace(metadata);
                }

                completed(problem);
            },
            onCrash: () => Replace(metadata));

        public void Dispose() => store.Post(() =>
        {
            if (store.incoming == this)
            {
                store.incoming = null;
            }
        });

        private void Replace(CheckpointMetadata metadata)
        {
            if (store.incoming == this)
            {
                foreach (var snapshot in store.snapshots.ToArray())
                {
                    snapshot.Dispose();
                }

                store.disk.Records = SimulatedCheckpointDisk.NoRecords.AddRange(records);
                store.disk.Metadata = metadata;
                store.disk.IsDamaged = false;
                store.incoming = null;
            }
        }

        private StorageProblem? Problem() => store.incoming == this ? store.Problem() : Closed;
    }
}
