using Keva.Journal.Checkpoints;

namespace Keva.Journal.Sqlite;

/// <summary>Reads the records of a checkpoint file in the order of their keys, and verifies each block.</summary>
internal sealed class CheckpointReader(SqliteDatabase database, string path) : IDisposable
{
    private readonly SqliteStatement select = database.Prepare(
        """
        SELECT first_key, crc, records FROM block
        WHERE first_key >= coalesce((SELECT max(first_key) FROM block WHERE first_key <= ?1), x'') ORDER BY first_key
        """);

    private readonly List<CheckpointRecord> block = [];
    private int position;
    private CheckpointTotals totals;

    /// <summary>The totals of all blocks that were read since the last call of <see cref="Seek"/>.</summary>
    public CheckpointTotals Totals => totals;

    /// <summary>Moves to the first record whose key is not below <paramref name="key"/>. Returns false if there is none.</summary>
    /// <exception cref="StorageException">A block is damaged.</exception>
    public bool Seek(ReadOnlySpan<byte> key)
    {
        select.Reset();
        select.Bind(1, key);
        block.Clear();
        position = 0;
        totals = default;
        var isFound = ReadBlock();
        while (isFound && block[position].Key.Span.SequenceCompareTo(key) < 0)
        {
            isFound = Next();
        }

        return isFound;
    }

    /// <exception cref="StorageException">The next block is damaged.</exception>
    public bool Next() => ++position < block.Count || ReadBlock();

    /// <summary>The key of the current record.</summary>
    public byte[] Key() => block[position].Key.ToArray();

    /// <summary>The current record. Its key and value point into a buffer that holds only the records of its block.</summary>
    public CheckpointRecord Record() => block[position];

    public void Dispose() => select.Dispose();

    private bool ReadBlock()
    {
        if (!select.Step())
        {
            return false;
        }

        var firstKey = select.Blob(0);
        var checksum = select.Integer(1);
        var blob = select.Blob(2);
        var records = GC.AllocateUninitializedArray<byte>(blob.Length);
        blob.CopyTo(records);
        CheckpointBlockTable.Verify(path, firstKey, checksum, records);
        var isBehindLast = block.Count == 0 || block[^1].Key.Span.SequenceCompareTo(firstKey) < 0;
        block.Clear();
        position = 0;
        if (!isBehindLast || !CheckpointBlock.TryDecode(firstKey, records, block))
        {
            throw CheckpointBlockTable.Malformed(path, firstKey);
        }

        totals.Add(block.Count, (uint)checksum);
        return true;
    }
}
