using System.Buffers.Binary;
using System.Numerics;

namespace Keva.Journal.Storage;

/// <summary>
/// Computes CRC-32C (Castagnoli, RFC 3720 §12.1), which CPUs support in hardware. The input is a run of bytes, or several fields one after
/// the other. The checksum detects every burst error of up to 32 bits. For the record sizes that Keva uses, it also detects any change of
/// up to five bits. It does not protect against deliberate tampering.
/// </summary>
public struct Crc32C
{
    /// <summary>The checksum of all fields that were added; 0 if there were none.</summary>
    public uint Value { get; private set; }

    /// <summary>Continues a checksum with more bytes. Pass 0 to begin a new checksum.</summary>
    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var state = ~checksum;
        while (bytes.Length >= sizeof(ulong))
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (var single in bytes)
        {
            state = BitOperations.Crc32C(state, single);
        }

        return ~state;
    }

    public void Add(long field) => Value = ~BitOperations.Crc32C(~Value, (ulong)field);

    /// <summary>Adds the length as well, so that the checksum changes if bytes move from one field to the next.</summary>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        Add((long)bytes.Length);
        Value = Append(Value, bytes);
    }
}
