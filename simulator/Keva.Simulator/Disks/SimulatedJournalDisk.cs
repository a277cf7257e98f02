using Keva.Journal.Rows;
using Keva.Raft;

namespace Keva.Simulator.Disks;

/// <summary>
/// The simulated disk behind a <see cref="SimulatedJournal"/>. It contains the rows that were written, and tests can make it fail and
/// recover at any time. The disk survives a simulated crash of the journal.
/// </summary>
internal sealed class SimulatedJournalDisk
{
    private readonly List<StoredRow> rows = [];

    // The changes of the last transaction.
    private readonly List<StoredRow> deleted = [];
    private int added;

    public IReadOnlyList<StoredRow> Rows => rows;

    public SortedDictionary<GroupId, long> Acknowledged { get; } = [];

    /// <summary>A row as the disk stores it.</summary>
    public readonly record struct StoredRow(JournalRow Row, uint Checksum);

    /// <summary>Whether the disk is full. While it is, every write fails, unless it fits into the journal's reserve.</summary>
    public bool IsFull { get; set; }

    /// <summary>What the journal may still write while the disk is full; 0 if the journal has no reserve, or has used it up.</summary>
    public long ReserveBytes { get; set; }

    /// <summary>How fast the disk writes, in addition to the latency of each transaction; null if the bytes take no time.</summary>
    public long? BytesPerSecond { get; set; }

    /// <summary>Whether the next write or sync fails permanently.</summary>
    public bool IsFailing { get; set; }

    /// <summary>The shortest time that a transaction takes.</summary>
    public TimeSpan MinimumLatency { get; set; } = TimeSpan.FromMicroseconds(100);

    /// <summary>The longest time that a transaction takes.</summary>
    public TimeSpan MaximumLatency { get; set; } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// Whether the journal has reported the last row as durable. If a crash interrupted the transaction before that report, the row may
    /// still be lost.
    /// </summary>
    public bool IsLastRowReported =>
        rows.Count > 0 && Acknowledged.TryGetValue(rows[^1].Row.Group, out var reported) && reported >= rows[^1].Row.Event.Sequence;

    /// <summary>How many rows the disk contains.</summary>
    public int RowCount => rows.Count;

    /// <summary>
    /// Damages the last row, like a disk that has reported a row as durable without storing it. The next recovery then
    /// refuses the journal.
    /// </summary>
    public void TearLastRow()
    {
        var (row, checksum) = rows[^1];
        var torn = row.Event.Payload.ToArray();
        torn.AsSpan(torn.Length / 2).Clear();
        rows[^1] = torn.AsSpan().SequenceEqual(row.Event.Payload.Span)
            ? new StoredRow(row, ~checksum)
            : new StoredRow(row with { Event = row.Event with { Payload = torn } }, checksum);
    }

    /// <summary>Deletes the last row, as if somebody had deleted it by hand.</summary>
    public void LoseLastRow() => rows.RemoveAt(rows.Count - 1);

    /// <summary>
    /// Undoes the last transaction, as if the end of the write-ahead log had been cut off: its rows disappear, and the
    /// rows that it deleted return.
    /// </summary>
    /// <returns>False if there was nothing to undo.</returns>
    public bool LoseLastTransaction()
    {
        var isAny = added > 0;
        rows.RemoveRange(rows.Count - added, added);
        rows.AddRange(deleted);
        rows.Sort((one, other) => one.Row.Number.CompareTo(other.Row.Number));
        BeginTransaction();
        return isAny;
    }

    /// <summary>Deletes everything, as if the disk had been replaced.</summary>
    public void Wipe()
    {
        rows.Clear();
        BeginTransaction();
        Acknowledged.Clear();
    }

    /// <summary>Begins a transaction. Its changes reach the disk together or not at all.</summary>
    public void BeginTransaction()
    {
        added = 0;
        deleted.Clear();
    }

    /// <summary>Makes everything on the disk durable, including what an earlier journal wrote before it crashed.</summary>
    public void Sync() => BeginTransaction();

    public void Add(in JournalRow row)
    {
        rows.Add(new StoredRow(row, row.Checksum()));
        added++;
    }

    /// <returns>How many of these rows existed.</returns>
    public int Delete(RowDeletion deletion)
    {
        bool IsDeleted(StoredRow stored) =>
            stored.Row.Group == deletion.Group && stored.Row.Number >= deletion.FirstRow && stored.Row.Number < deletion.EndRow;

        // A row that the same transaction has added and deleted was never on the disk.
        var before = rows.Count - added;
        deleted.AddRange(rows.Take(before).Where(IsDeleted));
        added -= rows.Skip(before).Count(IsDeleted);
        return rows.RemoveAll(IsDeleted);
    }
}
