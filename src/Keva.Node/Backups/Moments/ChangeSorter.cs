using System.Buffers;
using Keva.Journal;
using Keva.Journal.Sqlite;
using Keva.Store.Backups;

namespace Keva.Node.Backups.Moments;

/// <summary>Orders the changes of one key, and the deletions of ranges among them.</summary>
/// <param name="Sequence">The change's place in the files. It orders the changes of one revision.</param>
internal readonly record struct ChangeOrder(long Revision, long Sequence)
{
    public bool IsAfter(ChangeOrder other) => Revision > other.Revision || (Revision == other.Revision && Sequence > other.Sequence);
}

/// <summary>
/// Sorts any number of changes by key and <see cref="ChangeOrder"/>, in little memory. SQLite does the merge sort, in private files of the
/// directory for temporary files, which vanish even if the process is killed.
/// </summary>
internal sealed class ChangeSorter : IDisposable
{
    // The size of each sorted run.
    private const int CacheKibibytes = 32 << 10;

    private readonly SqliteDatabase database = SqliteDatabase.OpenOrCreate("");
    private readonly ArrayBufferWriter<byte> encoded = new();
    private readonly SqliteStatement insert;
    private SqliteStatement? sorted;

    public ChangeSorter()
    {
        database.Execute(
            $"PRAGMA page_size = 16384; PRAGMA cache_size = -{CacheKibibytes}; PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; "
            + "PRAGMA temp_store = FILE; CREATE TABLE changes (key BLOB, revision INTEGER, rest BLOB); BEGIN");
        insert = database.Prepare("INSERT INTO changes VALUES (?, ?, ?)");
    }

    public long Count { get; private set; }

    /// <summary>Whether <see cref="Current"/> is a change.</summary>
    public bool HasCurrent { get; private set; }

    /// <summary>Valid until <see cref="MoveNext"/>.</summary>
    public Change Current
    {
        get
        {
            var rest = sorted!.Blob(3);
            Change.TryRead(ref rest, out var change);
            return change with { Key = Key };
        }
    }

    public ReadOnlySpan<byte> Key => sorted!.Blob(0);

    public ChangeOrder Order => new(sorted!.Integer(1), sorted.Integer(2));

    /// <exception cref="StorageException">The directory for temporary files is full, or fails.</exception>
    public void Add(in Change change)
    {
        encoded.ResetWrittenCount();
        (change with { Key = [] }).AppendTo(encoded);
        insert.Bind(1, change.Key);
        insert.Bind(2, change.Revision);
        insert.Bind(3, encoded.WrittenSpan);
        insert.Run();
        Count++;
    }

    /// <summary>Sorts, and moves to the first change.</summary>
    public void Sort(CancellationToken cancellation)
    {
        sorted = database.Prepare("SELECT key, revision, rowid, rest FROM changes ORDER BY key, revision, rowid");
        try
        {
            using var interruption = cancellation.Register(database.Interrupt);
            MoveNext();
        }
        catch (StorageException) when (cancellation.IsCancellationRequested)
        {
            cancellation.ThrowIfCancellationRequested();
        }
    }

    public void MoveNext() => HasCurrent = sorted!.Step();

    public void Dispose()
    {
        sorted?.Dispose();
        insert.Dispose();
        database.Dispose();
    }
}
