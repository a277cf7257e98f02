using Keva.Store.Tree;

namespace Keva.Store.Checkpoints;

/// <summary>Why the records of a checkpoint or a snapshot do not make up the state that the metadata describes.</summary>
internal enum LoadProblem
{
    None,

    /// <summary>The metadata is invalid.</summary>
    MalformedMetadata,

    /// <summary>A record is invalid, or is newer than the revision in the metadata.</summary>
    MalformedRecord,

    /// <summary>A key occurs twice or in the wrong order.</summary>
    KeyOutOfOrder,

    /// <summary>There are more or fewer records than the metadata says.</summary>
    WrongRecordCount,

    /// <summary>The hash of the records is not the hash in the metadata.</summary>
    HashMismatch,
}

/// <summary>The result of loading a state. It contains a state machine if and only if there is no problem.</summary>
/// <param name="Detail">A sentence for the operator that describes the problem; empty if there is none.</param>
/// <param name="StateMachine">
/// The loaded state machine, at the applied index that the metadata gives. None of its records is marked as changed yet.
/// </param>
internal sealed record LoadResult(LoadProblem Problem, string Detail, StateMachine? StateMachine);

/// <summary>
/// Builds a state machine from the records of a checkpoint or a snapshot, which must arrive in the order of their keys.
/// The loader accepts the records only if their hash is the one in the metadata. No input makes it throw an exception.
/// </summary>
internal sealed class StateMachineLoader
{
    private readonly StoreMetadata metadata;
    private readonly TreeBuilder tree = new();
    private readonly RecordArena memory = new();
    private readonly DerivedState derived = new();
    private readonly List<KeyChange> changes = [];
    private StateHash hash;
    private ReadOnlyMemory<byte> lastKey;
    private long lastChange;
    private long count;
    private LoadProblem problem;
    private string detail = "";

    public StateMachineLoader(StoreMetadata metadata)
    {
        this.metadata = metadata;
        if (!metadata.IsWellFormed)
        {
            Refuse(LoadProblem.MalformedMetadata, $"No state can have this metadata: {metadata}.");
        }
    }

    /// <summary>
    /// Whether the loader only checks the records, and keeps none of them. The result of <see cref="Complete"/> then has no state machine.
    /// </summary>
    internal bool OnlyVerifies { get; init; }

    /// <summary>
    /// Like <see cref="Add(RecordView)"/>, but adds several records. Copying and hashing them is most of the work and can run on several
    /// threads at once.
    /// </summary>
    /// <param name="recordAt">A function that returns the record at a given zero-based position. Any thread may call the function.</param>
    /// <param name="forEach">
    /// Calls an action for each number from 0 up to a limit, in any order and on any threads. Returns when all calls
    /// have returned.
    /// </param>
    public bool Add(int number, Func<int, RecordView> recordAt, Action<int, Action<int>> forEach)
    {
        if (problem != LoadProblem.None)
        {
            return false;
        }

        var slots = new KeyValueRecord[number];
        for (var i = 0; i < slots.Length; i++)
        {
            var record = recordAt(i);
            slots[i] = record.IsWellFormed && !ChangeRecord.IsChangeKey(record.Key) ? memory.Reserve(record) : default;
        }

        var hashes = new UInt128[number];
        forEach(slots.Length, i =>
        {
            if (!slots[i].IsNone)
            {
                hashes[i] = slots[i].Write(recordAt(i)).ContentHash;
            }
        });
        for (var i = 0; i < slots.Length; i++)
        {
            if (!(slots[i].IsNone ? Add(recordAt(i)) : Append(slots[i], hashes[i])))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Copies the next record. Returns false if this record or an earlier one is invalid or out of order. The caller then need not read
    /// further records, and <see cref="Complete"/> returns the problem.
    /// </summary>
    public bool Add(RecordView record)
    {
        if (!record.IsWellFormed)
        {
            return Refuse(LoadProblem.MalformedRecord, $"Record {count} (counted from 0) is malformed.");
        }

        if (ChangeRecord.IsChangeKey(record.Key))
        {
            return MayFollow(record) && TakeChange(record);
        }

        if (OnlyVerifies)
        {
            return MayFollow(record) && Count(record.Key.ToArray(), RecordHash.Of(record));
        }

        var copy = memory.Add(record);
        return Append(copy, copy.ContentHash);
    }

    /// <summary>Checks the state as a whole. Call it once, after the last record.</summary>
    public LoadResult Complete()
    {
        if (problem == LoadProblem.None && count != metadata.RecordCount)
        {
            Refuse(LoadProblem.WrongRecordCount, $"There are {count} records, but the metadata says {metadata.RecordCount}.");
        }

        if (problem == LoadProblem.None && hash.At(metadata.Revision) != metadata.StateHash)
        {
            Refuse(
                LoadProblem.HashMismatch,
                $"The content has the hash {hash.At(metadata.Revision):x32}, but the metadata says {metadata.StateHash:x32}.");
        }

        return problem == LoadProblem.None && !OnlyVerifies
            ? new LoadResult(
                problem, detail, new StateMachine(new RecordTable(tree.Build(), memory, derived, metadata.AppliedIndex), metadata, changes))
            : new LoadResult(problem, detail, null);
    }

    private bool Append(KeyValueRecord record, UInt128 contentHash)
    {
        if (!MayFollow(record.View))
        {
            return false;
        }

        tree.Append(record);
        derived.Add(record, contentHash);
        return Count(record.Key, contentHash);
    }

    private bool Count(ReadOnlyMemory<byte> key, UInt128 contentHash)
    {
        lastKey = key;
        hash.Add(contentHash);
        count++;
        return true;
    }

    /// <summary>True if there has been no problem so far and this record may come next.</summary>
    private bool MayFollow(RecordView record)
    {
        if (problem != LoadProblem.None)
        {
            return false;
        }

        if (record.ModRevision > metadata.Revision)
        {
            return Refuse(LoadProblem.MalformedRecord, $"Record {count} (counted from 0) is newer than revision {metadata.Revision}.");
        }

        if (lastKey.Span.SequenceCompareTo(record.Key) >= 0)
        {
            return Refuse(
                LoadProblem.KeyOutOfOrder,
                $"The keys are not in order: the key of record {count} (counted from 0) is not behind the key before it.");
        }

        return count < metadata.RecordCount
            || Refuse(LoadProblem.WrongRecordCount, $"There are more records than the {metadata.RecordCount} in the metadata.");
    }

    private bool TakeChange(RecordView record)
    {
        if (!ChangeRecord.TryRead(record, out var change)
            || change.Revision < lastChange
            || change.Revision > metadata.Revision)
        {
            return Refuse(
                LoadProblem.MalformedRecord,
                $"Record {count} (counted from 0) should be a change of a key, but cannot be read or is out of order.");
        }

        if (!OnlyVerifies)
        {
            changes.Add(change);
        }

        lastChange = change.Revision;
        count++;
        return true;
    }

    /// <summary>Records the problem. Only the first problem is reported.</summary>
    private bool Refuse(LoadProblem refusal, string sentence)
    {
        if (problem == LoadProblem.None)
        {
            problem = refusal;
            detail = sentence;
        }

        return false;
    }
}
