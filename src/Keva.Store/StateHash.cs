using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Keva.Store;

/// <summary>
/// The hash of a whole state. It adds up the content hashes of all records and a hash of the store's revision, modulo 2^128. A sum does not
/// depend on the order in which the hashes are added. So a change of one record costs one addition and one subtraction, and a scan of the
/// same state in any order gives the same hash.
/// </summary>
/// <remarks>
/// The hash detects damaged checkpoints, and replicas that differ from each other. It does not stop an attacker who chooses keys and values
/// so that two states get the same hash: sums of hashes are too weak for that.
/// </remarks>
internal struct StateHash
{
    // This prefix ensures that the bytes hashed for the revision differ from the bytes hashed for any record. The two inputs also differ in
    // length: a record's input is always longer.
    private static ReadOnlySpan<byte> RevisionDomain => "keva-rev"u8;

    private UInt128 sum;

    public void Add(KeyValueRecord record) => sum = unchecked(sum + record.ContentHash);

    public void Remove(KeyValueRecord record) => sum = unchecked(sum - record.ContentHash);

    public void Add(UInt128 contentHash) => sum = unchecked(sum + contentHash);

    /// <summary>The hash of the state at this revision.</summary>
    public readonly UInt128 At(long revision)
    {
        Span<byte> input = stackalloc byte[16];
        RevisionDomain.CopyTo(input);
        BinaryPrimitives.WriteInt64LittleEndian(input[8..], revision);
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(input, digest);
        return unchecked(sum + BinaryPrimitives.ReadUInt128LittleEndian(digest));
    }
}
