using Keva.Journal.Checkpoints;

namespace Keva.Journal.Sqlite;

/// <summary>
/// The blocks of records in a checkpoint file. Applying a batch of changes (a delta) reads and writes each affected block only once.
/// </summary>
internal sealed class CheckpointBlockTable(SqliteDatabase database, string path, int blockBytes = CheckpointBlockTable.BlockBytes)
    : IDisposable
{
    /// <summary>
    /// Larger pages need fewer system calls when many keys change, but write more bytes when only a few keys change. A change of a single
    /// key writes a whole page twice: to the write-ahead log and then to the main file.
    /// </summary>
    public const int PageSize = 32 << 10;

    /// <summary>
    /// The largest size of a block whose row fits on one page. Of the page's other 64 bytes, SQLite needs 35, and the lengths and the
    /// checksum need the rest.
    /// </summary>
    public const int BlockBytes = PageSize - 64;

    public const string Schema =
        """
        CREATE TABLE block (
            id INTEGER PRIMARY KEY,
            first_key BLOB NOT NULL UNIQUE,
            crc INTEGER NOT NULL,
            records BLOB NOT NULL)
        """;

    // One merge takes about this many blocks' worth of changes at most. That limits its memory use, however large the delta is.
    private const int BlocksPerBatch = 16;

    private readonly CheckpointMerge merge = new(blockBytes);

    private readonly SqliteStatement find = database.Prepare(
        "SELECT id, first_key, crc, records FROM block WHERE first_key <= ?1 ORDER BY first_key DESC LIMIT 1");

    private readonly SqliteStatement findNext = database.Prepare(
        "SELECT id, first_key FROM block WHERE first_key > ?1 ORDER BY first_key LIMIT 1");

    private readonly SqliteStatement readUpTo = database.Prepare("SELECT crc, records FROM block WHERE id = ?1 AND length(records) <= ?2");
    private readonly SqliteStatement insert = database.Prepare("INSERT INTO block (first_key, crc, records) VALUES (?1, ?2, ?3)");
    private readonly SqliteStatement update = database.Prepare("UPDATE block SET crc = ?2, records = ?3 WHERE id = ?1");
    private readonly SqliteStatement delete = database.Prepare("DELETE FROM block WHERE id = ?1");

    /// <summary>
    /// Writes the changes into the blocks. Call this within a transaction, and roll the transaction back if this fails.
    /// </summary>
    /// <exception cref="StorageException">One of the affected blocks is damaged or cannot be written.</exception>
    public void Apply(OrderedChanges delta, ref CheckpointTotals totals)
    {
        try
        {
            for (var position = 0; position < delta.Count;)
            {
                var part = delta.Limit(position, (long)BlocksPerBatch * blockBytes);
                while (position < part.Count)
                {
                    position = ApplyToBlock(part, position, ref totals);
                }
            }
        }
        finally
        {
            // Reset the query, because an unfinished query would keep the caller's transaction open.
            find.Reset();
        }
    }

    /// <summary>Removes a block whose records the caller has already subtracted from the totals.</summary>
    public void Remove(long row)
    {
        delete.Bind(1, row);
        delete.Run();
    }

    /// <exception cref="StorageException">The block's content does not match its stored checksum.</exception>
    public static void Verify(string path, ReadOnlySpan<byte> firstKey, long checksum, ReadOnlySpan<byte> records)
    {
        if (CheckpointBlock.Checksum(firstKey, records) != checksum)
        {
            throw Damaged(path, firstKey, "do not match their checksum");
        }
    }

    /// <summary>The exception for bytes that have the right checksum but are not a block.</summary>
    public static StorageException Malformed(string path, ReadOnlySpan<byte> firstKey) => Damaged(path, firstKey, "are malformed");

    public void Dispose()
    {
        find.Dispose();
        findNext.Dispose();
        readUpTo.Dispose();
        insert.Dispose();
        update.Dispose();
        delete.Dispose();
    }

    private static StorageException Damaged(string path, ReadOnlySpan<byte> firstKey, string damage)
    {
        var start = Convert.ToHexStringLower(firstKey[..Math.Min(firstKey.Length, 64)]);
        return CheckpointFile.Corrupt(
            path, $"{(firstKey.IsEmpty ? "the first records" : $"the records from key {start} (hexadecimal) on")} {damage}");
    }

    private static int EndOf(OrderedChanges delta, int start, (long Row, byte[] FirstKey)? next) =>
        next is { } block ? delta.Find(start, block.FirstKey) : delta.Count;

    /// <summary>
    /// Merges all changes that belong to one block, and joins the block with the following blocks if it has become small.
    /// </summary>
    /// <returns>The position of the first change that was not merged.</returns>
    private int ApplyToBlock(OrderedChanges delta, int start, ref CheckpointTotals totals)
    {
        long? row = null;
        byte[] firstKey = [];
        find.Bind(1, delta[start].Key.Span);
        if (find.Step())
        {
            row = find.Integer(0);
            firstKey = find.Blob(1).ToArray();
        }

        merge.Begin(firstKey);
        var next = FindNext(firstKey);
        var position = EndOf(delta, start, next);
        if (position == start)
        {
            throw CheckpointFile.Corrupt(path, "its blocks are not in the order of their keys");
        }

        if (row is null)
        {
            merge.Add(firstKey, records: [], delta, start, position);
        }
        else
        {
            Merge(firstKey, find.Integer(2), find.Blob(3), delta, start, position, ref totals);
        }

        find.Reset();
        while (merge.IsSmall && next is { } right)
        {
            next = FindNext(right.FirstKey);
            var end = EndOf(delta, position, next);
            if (!TryJoin(right.Row, right.FirstKey, delta, position, end, ref totals))
            {
                next = right;
                break;
            }

            position = end;
        }

        Write(row, isEndOfKeys: next is null, ref totals);
        return position;
    }

    /// <summary>
    /// Adds the next block to the merge. If the block has no changes and is too long to fit into one block with the merged records, returns
    /// false and leaves it alone.
    /// </summary>
    private bool TryJoin(long row, byte[] firstKey, OrderedChanges delta, int start, int end, ref CheckpointTotals totals)
    {
        readUpTo.Bind(1, row);
        readUpTo.Bind(2, end > start ? int.MaxValue : merge.MaxNeighbourBytes);
        var isTaken = readUpTo.Step();
        if (isTaken)
        {
            Merge(firstKey, readUpTo.Integer(0), readUpTo.Blob(1), delta, start, end, ref totals);
        }

        readUpTo.Reset();
        if (isTaken)
        {
            Remove(row);
        }

        return isTaken;
    }

    /// <summary>Merges a block and its changes, and subtracts the block from the totals.</summary>
    private void Merge(
        ReadOnlySpan<byte> firstKey,
        long checksum,
        ReadOnlySpan<byte> records,
        OrderedChanges delta,
        int start,
        int end,
        ref CheckpointTotals totals)
    {
        Verify(path, firstKey, checksum, records);
        if (merge.Add(firstKey, records, delta, start, end) is not (> 0 and var count))
        {
            throw Malformed(path, firstKey);
        }

        totals.Remove(count, (uint)checksum);
    }

    private (long Row, byte[] FirstKey)? FindNext(byte[] firstKey)
    {
        findNext.Bind(1, firstKey);
        (long, byte[])? found = findNext.Step() ? (findNext.Integer(0), findNext.Blob(1).ToArray()) : null;
        findNext.Reset();
        return found;
    }

    /// <summary>Writes the merged blocks. The first block overwrites the row with which the merge began, if there was such a row.</summary>
    private void Write(long? row, bool isEndOfKeys, ref CheckpointTotals totals)
    {
        while (merge.TryTake(isEndOfKeys, out var block))
        {
            var checksum = CheckpointBlock.Checksum(block.FirstKey, block.Records);
            if (row is { } known)
            {
                update.Bind(1, known);
                update.Bind(2, checksum);
                update.Bind(3, block.Records);
                update.Run();
                row = null;
            }
            else
            {
                insert.Bind(1, block.FirstKey);
                insert.Bind(2, checksum);
                insert.Bind(3, block.Records);
                insert.Run();
            }

            totals.Add(block.RecordCount, checksum);
        }

        if (row is { } emptied)
        {
            Remove(emptied);
        }
    }
}
