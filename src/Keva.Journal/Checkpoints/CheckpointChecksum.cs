using System.Buffers.Binary;
using Keva.Journal.Storage;
using Keva.Raft.Membership;

namespace Keva.Journal.Checkpoints;

/// <summary>
/// The number of records in a checkpoint, and the sum of its blocks' checksums. A block's own checksum reveals damage within the block. The
/// sum reveals a block that is missing, occurs twice, or is out of date. Both numbers are updated with each block that is written.
/// </summary>
internal record struct CheckpointTotals(long Count, long ChecksumSum)
{
    public void Add(int recordCount, uint checksum)
    {
        Count += recordCount;
        ChecksumSum = unchecked(ChecksumSum + checksum);
    }

    public void Remove(int recordCount, uint checksum)
    {
        Count -= recordCount;
        ChecksumSum = unchecked(ChecksumSum - checksum);
    }
}

/// <summary>Computes the checksum of the row that describes a checkpoint.</summary>
internal static class CheckpointChecksum
{
    public const int StateHashSize = 16;

    public static uint Compute(CheckpointMetadata metadata, CheckpointTotals totals)
    {
        Span<byte> stateHash = stackalloc byte[StateHashSize];
        BinaryPrimitives.WriteUInt128LittleEndian(stateHash, metadata.StateHash);
        var crc = new Crc32C();
        crc.Add(metadata.Applied.Index.Value);
        crc.Add(metadata.Applied.Term.Value);
        crc.Add(metadata.Revision);
        crc.Add(stateHash);
        crc.Add(ClusterConfigurationCodec.Encode(metadata.Configuration).Span);
        crc.Add(totals.Count);
        crc.Add(totals.ChecksumSum);
        return crc.Value;
    }
}
