using Keva.Store.Checkpoints;
using Keva.Store.Tree;

namespace Keva.Store;

/// <summary>
/// Holds the records of a state and the data derived from them, and tracks which records are not in the checkpoint yet. This class deals
/// with keys and records, and knows nothing about commands.
/// </summary>
internal sealed class RecordTable(KeyValueMap records, RecordMemory memory, DerivedState derived, long appliedIndex)
{
    public KeyValueMap Records => records;

    public DerivedState Derived => derived;

    public DirtyRecords Dirty { get; } = new(appliedIndex);

    /// <summary>The list to which changes of keys are added; null if the changes need not be recorded.</summary>
    public List<KeyChange>? Changes { get; set; }

    /// <summary>Sets the value of the key.</summary>
    /// <param name="revision">The revision of the change.</param>
    /// <param name="record">The new record.</param>
    /// <returns>Whether the key existed before.</returns>
    public bool Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Lifetime lifetime, long revision, out KeyValueRecord record)
    {
        var slot = records.Locate(key);
        var previous = slot.Record;
        var (created, version) = slot.Found ? (previous.CreateRevision, previous.Version + 1) : (revision, 1);
        Span<byte> front = stackalloc byte[Lifetime.LargestSize];
        var keptVersion = lifetime.Write(ref front, version);
        record = memory.Add(new RecordView(key, value, created, revision, keptVersion) { Front = front });
        Replace(slot, previous, record);
        Note(KeyChangeKind.Set, revision, record);
        return slot.Found;
    }

    /// <summary>Changes the time at which a record expires. Its value and its revisions do not change.</summary>
    public void Prolong(KeyValueRecord old, long endsAt)
    {
        Span<byte> front = stackalloc byte[Lifetime.LargestSize];
        var keptVersion = (old.Lifetime with { EndsAt = endsAt }).Write(ref front, old.Version);
        var record = memory.Add(
            new RecordView(old.KeySpan, old.Value.Span, old.CreateRevision, old.ModRevision, keptVersion) { Front = front });

        // The caller may have found the old record before RecordMemory compacted its segments. The record may have moved since, so locate
        // it again.
        var slot = records.Locate(record.KeySpan);
        Replace(slot, slot.Record, record);
    }

    /// <summary>
    /// Removes the key. If the key is that of a session's record, this also removes all records that belong to the session.
    /// </summary>
    /// <returns>The removed record; none if there was no such key.</returns>
    public KeyValueRecord Remove(ReadOnlySpan<byte> key, KeyChangeKind kind, long revision)
    {
        var removed = records.Remove(key);
        if (removed.IsNone)
        {
            return removed;
        }

        Dirty.Deleted(key);
        Drop(removed);
        CleanIfSparse();
        Note(kind, revision, removed);
        if (SystemKeys.IsSession(removed.KeySpan, out var session))
        {
            foreach (var owned in derived.Lifetimes.Of(session))
            {
                Remove(owned.Span, KeyChangeKind.Ended, revision);
            }
        }

        return removed;
    }

    /// <summary>The first record whose key begins with the prefix; none if there is no such key.</summary>
    public KeyValueRecord FirstOf(ReadOnlySpan<byte> prefix)
    {
        var found = records.From(prefix).GetEnumerator();
        return found.MoveNext() && found.Current.KeySpan.StartsWith(prefix) ? found.Current : default;
    }

    private void Note(KeyChangeKind kind, long revision, KeyValueRecord record)
    {
        if (Changes is not null && !SystemKeys.IsInternal(record.KeySpan))
        {
            Changes.Add(new KeyChange(kind, revision, kind == KeyChangeKind.Set ? record : KeyValueRecord.KeyOnly(record.KeySpan)));
        }
    }

    private void Replace(RecordSlot slot, KeyValueRecord previous, KeyValueRecord record)
    {
        records.Put(slot, record);
        if (!previous.IsNone)
        {
            Drop(previous);
        }

        derived.Add(record);
        Dirty.Changed(record);
        CleanIfSparse();
    }

    /// <summary>Forgets a record that is no longer in the map. Callers that have the record can still read it.</summary>
    private void Drop(KeyValueRecord record)
    {
        derived.Remove(record);
        memory.Release(record);
    }

    private void CleanIfSparse()
    {
        if (memory.IsSparse)
        {
            memory.Clean(records, derived.Lifetimes);
        }
    }
}
