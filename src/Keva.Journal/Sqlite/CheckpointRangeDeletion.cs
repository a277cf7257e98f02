using Keva.Journal.Checkpoints;

namespace Keva.Journal.Sqlite;

/// <summary>
/// Deletes a range of keys from a checkpoint, with little memory and as little disk space as possible. Use it within a transaction.
/// </summary>
/// <remarks>
/// Deleting a row writes the row's page to the write-ahead log, but dropping a table does not write the table's pages. So if the range has
/// most of the data, this class copies the other blocks into a new table, and drops the old table. That works even on a nearly full disk.
/// </remarks>
internal sealed class CheckpointRangeDeletion(SqliteDatabase database, string path, CheckpointBlockTable blocks)
{
    // The blocks that lie wholly inside the range: those that begin after its first key, and before the block in which it ends.
    private const string Inner = "first_key > ?1 AND first_key < ?2";

    /// <param name="from">The first key of the range.</param>
    /// <param name="end">The first key after the range.</param>
    /// <exception cref="StorageException">One of the affected blocks is damaged or cannot be written.</exception>
    public void Run(byte[] from, byte[] end, ref CheckpointTotals totals)
    {
        if (BlockOf(end) is not { } last)
        {
            return;
        }

        var rows = SubtractInnerBlocks(from, last, ref totals);
        if (rows.Count > 0 && 3L * rows.Count > 2 * database.QueryInteger("SELECT count(*) FROM block"))
        {
            KeepOnlyOuterBlocks(from, last);
        }
        else
        {
            rows.ForEach(blocks.Remove);
        }

        DeleteInOuterBlocks(from, end, ref totals);
    }

    /// <summary>Returns the first key of the block that covers the key; null if the file has no block.</summary>
    private byte[]? BlockOf(byte[] key)
    {
        using var select = database.Prepare("SELECT first_key FROM block WHERE first_key <= ?1 ORDER BY first_key DESC LIMIT 1");
        select.Bind(1, key);
        return select.Step() ? select.Blob(0).ToArray() : null;
    }

    private List<long> SubtractInnerBlocks(byte[] from, byte[] last, ref CheckpointTotals totals)
    {
        var rows = new List<long>();
        using var select = database.Prepare($"SELECT id, first_key, crc, records FROM block WHERE {Inner}");
        select.Bind(1, from);
        select.Bind(2, last);
        while (select.Step())
        {
            CheckpointBlockTable.Verify(path, select.Blob(1), select.Integer(2), select.Blob(3));
            var cursor = new CheckpointBlockCursor(select.Blob(1), select.Blob(3));
            while (cursor.MoveNext())
            {
                // The cursor counts the records.
            }

            var count = cursor.IsMalformed ? throw CheckpointBlockTable.Malformed(path, select.Blob(1)) : cursor.Count;
            totals.Remove(count, (uint)select.Integer(2));
            rows.Add(select.Integer(0));
        }

        return rows;
    }

    private void KeepOnlyOuterBlocks(byte[] from, byte[] last)
    {
        database.Execute($"ALTER TABLE block RENAME TO old_block; {CheckpointBlockTable.Schema}");
        using (var copy = database.Prepare(
            "INSERT INTO block (first_key, crc, records) "
            + "SELECT first_key, crc, records FROM old_block WHERE first_key <= ?1 OR first_key >= ?2"))
        {
            copy.Bind(1, from);
            copy.Bind(2, last);
            copy.Run();
        }

        database.Execute("DROP TABLE old_block");
    }

    /// <summary>Deletes the rest of the range, which lies in at most two blocks.</summary>
    private void DeleteInOuterBlocks(byte[] from, byte[] end, ref CheckpointTotals totals)
    {
        var deletions = new List<CheckpointChange>();
        using (var reader = new CheckpointReader(database, path))
        {
            for (var more = reader.Seek(from); more && reader.Record().Key.Span.SequenceCompareTo(end) < 0; more = reader.Next())
            {
                deletions.Add(new CheckpointChange(reader.Record().Key, null));
            }
        }

        blocks.Apply(new OrderedChanges([.. deletions]), ref totals);
    }
}
