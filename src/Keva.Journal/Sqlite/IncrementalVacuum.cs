namespace Keva.Journal.Sqlite;

/// <summary>
/// Returns the unused pages of a SQLite file to the file system, in small steps
/// (<see href="https://sqlite.org/pragma.html#pragma_auto_vacuum"/>).
/// Every release of Keva can read a file that was prepared for this.
/// </summary>
/// <param name="stepBytes">How much one step returns.</param>
internal sealed class IncrementalVacuum(SqliteDatabase database, int pageSize, int stepBytes)
{
    private const int Incremental = 2;

    // A file keeps this much unused space, plus a quarter of its content, because later writes would soon need the space again.
    private const long SpareBytes = 4 << 20;

    // A file of an older release can shrink only after SQLite has rewritten it in one step. That step must be short.
    private const long MaxRewrittenBytes = 32 << 20;

    /// <summary>Call this before anything is written to the file. Does not change a file that exists already.</summary>
    public static void EnableIfNew(SqliteDatabase database)
    {
        if (database.QueryInteger("PRAGMA page_count") == 0)
        {
            database.Execute($"PRAGMA auto_vacuum={Incremental}");
        }
    }

    /// <summary>Takes one step. Returns false if the file has too little unused space for another step.</summary>
    /// <param name="isUrgent">Whether the file should keep no unused space at all.</param>
    public bool TryRelease(bool isUrgent)
    {
        var free = database.QueryInteger("PRAGMA freelist_count") * pageSize;
        var used = (database.QueryInteger("PRAGMA page_count") * pageSize) - free;
        if (free < (isUrgent ? stepBytes : SpareBytes + (used / 4)))
        {
            return false;
        }

        if (database.QueryInteger("PRAGMA auto_vacuum") == Incremental)
        {
            database.Execute($"PRAGMA incremental_vacuum({stepBytes / pageSize})");
            return true;
        }

        if (used > MaxRewrittenBytes)
        {
            return false;
        }

        database.Execute($"PRAGMA temp_store=MEMORY; PRAGMA auto_vacuum={Incremental}; VACUUM");
        return true;
    }
}
