using Keva.Journal.Storage;

namespace Keva.Journal.Checkpoints;

/// <summary>
/// Holds consecutive records as they are stored on disk: one <see cref="EncodedRecord"/> after the other. A block has at least one record.
/// A block covers all keys from its own first key up to, but not including, the first key of the next block. The first block starts at the
/// empty key. A block's "first key" is only a lower bound: the block need not contain a record with that key.
/// </summary>
internal readonly ref struct CheckpointBlock(ReadOnlySpan<byte> firstKey, ReadOnlySpan<byte> records, int recordCount)
{
    public ReadOnlySpan<byte> FirstKey { get; } = firstKey;

    public ReadOnlySpan<byte> Records { get; } = records;

    public int RecordCount { get; } = recordCount;

    public static uint Checksum(ReadOnlySpan<byte> firstKey, ReadOnlySpan<byte> records)
    {
        var crc = new Crc32C();
        crc.Add(firstKey);
        crc.Add(records);
        return crc.Value;
    }

    /// <summary>
    /// Decodes the records and adds them to a list. The records point into the given bytes. Malformed input causes no exception.
    /// </summary>
    /// <returns>False if the bytes are not a block.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> firstKey, ReadOnlyMemory<byte> bytes, List<CheckpointRecord> records)
    {
        var cursor = new CheckpointBlockCursor(firstKey, bytes.Span);
        while (cursor.MoveNext())
        {
            if (!EncodedRecord.TryDecode(bytes[cursor.Start..cursor.End], out var record))
            {
                return false;
            }

            records.Add(record);
        }

        return !cursor.IsMalformed && cursor.Count > 0;
    }
}
