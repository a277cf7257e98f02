using Keva.Store;

namespace Keva.Node.Group.State;

/// <summary>A record that a key had from the revision <paramref name="from"/> up to, but not including, <paramref name="until"/>.</summary>
internal sealed class ReplacedRecord(KeyValueRecord record, long from, long until)
{
    // For this object, the array of the record, and their places in the collections.
    private const int Overhead = 144;

    /// <summary>None after a purge.</summary>
    public KeyValueRecord Record { get; set; } = record;

    public long From => from;

    public long Until => until;

    public long Bytes { get; } = Overhead + record.Size;

    public bool IsValidAt(long revision) => from <= revision && revision < until;
}

/// <summary>
/// The replaced and deleted records that <see cref="KeptMoments"/> need. All moments share them, so a write costs the same however many
/// lists run. A key that was created after a moment needs no record here: its own revision shows that it is too new.
/// </summary>
internal sealed class ReplacedRecords
{
    private static readonly Comparer<ReplacedRecord> Order = Comparer<ReplacedRecord>.Create(static (one, other) =>
    {
        var order = one.Record.KeySpan.SequenceCompareTo(other.Record.KeySpan);
        return order != 0 ? order : one.From.CompareTo(other.From);
    });

    private readonly SortedSet<ReplacedRecord> sorted = new(Order);
    private Queue<ReplacedRecord> toSweep = new();
    private int leftInPass;

    public long Bytes { get; private set; }

    public void Add(ReplacedRecord replaced)
    {
        if (sorted.Add(replaced))
        {
            toSweep.Enqueue(replaced);
            Bytes += replaced.Bytes;
        }
    }

    /// <summary>The records that were valid at the revision, in the order of their keys.</summary>
    public IEnumerable<KeyValueRecord> At(long revision, KeyInterval keys) =>
        In(keys).Where(replaced => replaced.IsValidAt(revision)).Select(replaced => replaced.Record);

    /// <summary>Like <see cref="At"/>, together with the present records that have not changed since the revision.</summary>
    public IEnumerable<KeyValueRecord> WithPresentAt(long revision, KeyInterval keys, StateMachine state)
    {
        // Filtering before the merge could search far beyond the end of the page.
        using var earlier = In(keys).GetEnumerator();
        var hasEarlier = earlier.MoveNext();
        using var present = state.From(keys.Start.Span).TakeWhile(record => keys.EndsAfter(record.KeySpan)).GetEnumerator();
        var hasPresent = present.MoveNext();
        while (hasEarlier || hasPresent)
        {
            if (hasEarlier && (!hasPresent || earlier.Current.Record.KeySpan.SequenceCompareTo(present.Current.KeySpan) <= 0))
            {
                if (earlier.Current.IsValidAt(revision))
                {
                    yield return earlier.Current.Record;
                }

                hasEarlier = earlier.MoveNext();
            }
            else
            {
                if (present.Current.ModRevision <= revision)
                {
                    yield return present.Current;
                }

                hasPresent = present.MoveNext();
            }
        }
    }

    public IEnumerable<ReplacedRecord> In(KeyInterval keys) =>
        keys.IsEmpty ? [] : sorted.GetViewBetween(BoundAt(keys.Start), BoundAt(keys.End));

    /// <summary>
    /// Continues a pass over all records, and removes those that nobody needs. Returns whether the pass has ended; the next call then
    /// begins another pass.
    /// </summary>
    /// <param name="bytes">How many bytes of records to examine.</param>
    public bool Sweep(long bytes, Func<ReplacedRecord, bool> isNeeded)
    {
        if (leftInPass == 0)
        {
            leftInPass = toSweep.Count;
        }

        while (leftInPass > 0 && bytes > 0)
        {
            var replaced = toSweep.Dequeue();
            leftInPass--;
            bytes -= replaced.Bytes;
            if (replaced.Record.IsNone)
            {
                continue;
            }

            if (isNeeded(replaced))
            {
                toSweep.Enqueue(replaced);
            }
            else
            {
                Remove(replaced);
            }
        }

        return leftInPass == 0;
    }

    public void Remove(ReplacedRecord replaced)
    {
        sorted.Remove(replaced);
        Bytes -= replaced.Bytes;
        replaced.Record = default;
    }

    public void Clear()
    {
        if (toSweep.Count > 0)
        {
            sorted.Clear();
            toSweep = new();
            leftInPass = 0;
            Bytes = 0;
        }
    }

    private static ReplacedRecord BoundAt(ReadOnlyMemory<byte> key) => new(KeyValueRecord.KeyOnly(key.Span), long.MinValue, long.MinValue);
}
