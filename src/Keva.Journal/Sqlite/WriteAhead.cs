using Keva.Journal.Storage;

namespace Keva.Journal.Sqlite;

/// <summary>Switches on write-ahead logging for a SQLite file that another library opens and writes.</summary>
internal static class WriteAhead
{
    /// <summary>
    /// Creates a database if it does not exist, and permanently switches it to write-ahead logging. A transaction then needs one
    /// sync instead of three, and readers do not wait for writers.
    /// </summary>
    /// <exception cref="StorageException">The file cannot be used.</exception>
    public static void Enable(string path)
    {
        using (var database = SqliteDatabase.OpenOrCreate(path))
        {
            _ = database.QueryText("PRAGMA journal_mode=WAL");
        }

        DirectorySync.Flush(Path.GetDirectoryName(path)!);
    }
}
