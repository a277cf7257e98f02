using Keva.Journal.Storage;
using Keva.Raft.History;

namespace Keva.Journal.Sqlite;

/// <summary>
/// Stores a checkpoint's <see cref="TermHistory"/>, in a table that older releases ignore. The row stays true under these releases: they
/// either continue the same history, or replace the whole file with a snapshot.
/// </summary>
internal static class CheckpointTermTable
{
    private const string Schema =
        "CREATE TABLE IF NOT EXISTS terms (id INTEGER PRIMARY KEY CHECK (id = 1), spans BLOB NOT NULL, crc INTEGER NOT NULL)";

    /// <exception cref="StorageException">The row is damaged.</exception>
    public static TermHistory Read(SqliteDatabase database, string path)
    {
        if (database.QueryInteger("SELECT count(*) FROM sqlite_schema WHERE name = 'terms'") == 0)
        {
            return TermHistory.Empty;
        }

        using var select = database.Prepare("SELECT spans, crc FROM terms");
        if (!select.Step())
        {
            return TermHistory.Empty;
        }

        var spans = select.Blob(0);
        return Crc32C.Append(0, spans) == select.Integer(1) && TermHistory.Decode(spans) is { } terms
            ? terms
            : throw CheckpointFile.Corrupt(path, "its list of terms is damaged");
    }

    public static void Write(SqliteDatabase database, TermHistory terms)
    {
        if (terms.Encode() is not [_, ..] spans)
        {
            return;
        }

        database.Execute(Schema);
        using var replace = database.Prepare("INSERT OR REPLACE INTO terms VALUES (1, ?1, ?2)");
        replace.Bind(1, spans);
        replace.Bind(2, Crc32C.Append(0, spans));
        replace.Run();
    }
}
