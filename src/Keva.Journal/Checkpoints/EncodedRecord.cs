using System.Runtime.CompilerServices;

namespace Keva.Journal.Checkpoints;

/// <summary>
/// Encodes a record as bytes. The fields are, in order: the length of the rest of the record, the length of the key, the key, the create
/// revision, the mod revision, the version, and the value. The value fills the rest of the record. Numbers have a variable length, with
/// seven bits in each byte and the lowest bits first. A search for a key reads only the two lengths and the key.
/// </summary>
internal static class EncodedRecord
{
    private const int MaxVarintBytes = 10;
    private const int VarintCount = 5;

    /// <summary>Returns an upper bound for the encoded length of the record.</summary>
    public static int MaxLength(in CheckpointRecord record) =>
        checked(VarintCount * MaxVarintBytes + record.Key.Length + record.Value.Length);

    /// <summary>Writes the record and returns its length.</summary>
    public static int Write(Span<byte> destination, in CheckpointRecord record)
    {
        var key = record.Key.Span;
        var value = record.Value.Span;
        var length = LengthOf((ulong)key.Length) + key.Length + value.Length
            + LengthOf((ulong)record.CreateRevision) + LengthOf((ulong)record.ModRevision) + LengthOf((ulong)record.Version);
        var at = 0;
        WriteVarint(destination, ref at, (ulong)length);
        WriteVarint(destination, ref at, (ulong)key.Length);
        key.CopyTo(destination[at..]);
        at += key.Length;
        WriteVarint(destination, ref at, (ulong)record.CreateRevision);
        WriteVarint(destination, ref at, (ulong)record.ModRevision);
        WriteVarint(destination, ref at, (ulong)record.Version);
        value.CopyTo(destination[at..]);
        return at + value.Length;
    }

    /// <summary>Reads the key of the record that begins at this position. Returns false if there is no complete record.</summary>
    public static bool TryReadKey(ReadOnlySpan<byte> bytes, int start, out ReadOnlySpan<byte> key, out int end)
    {
        key = default;
        end = 0;
        var at = start;
        if (!TryReadVarint(bytes, ref at, out var length) || length > (ulong)(bytes.Length - at))
        {
            return false;
        }

        end = at + (int)length;
        if (!TryReadVarint(bytes, ref at, out var keyLength) || at > end || keyLength > (ulong)(end - at))
        {
            return false;
        }

        key = bytes.Slice(at, (int)keyLength);
        return true;
    }

    /// <summary>
    /// Reads a whole record. Key and value point into the given bytes. Returns false if the bytes are not exactly one
    /// record.
    /// </summary>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, out CheckpointRecord record)
    {
        var span = bytes.Span;
        var at = 0;
        if (TryReadVarint(span, ref at, out var length)
            && length == (ulong)(span.Length - at)
            && TryReadVarint(span, ref at, out var keyLength)
            && keyLength <= (ulong)(span.Length - at))
        {
            var key = bytes.Slice(at, (int)keyLength);
            at += key.Length;
            if (TryReadVarint(span, ref at, out var createRevision)
                && TryReadVarint(span, ref at, out var modRevision)
                && TryReadVarint(span, ref at, out var version))
            {
                record = new CheckpointRecord(key, bytes[at..], (long)createRevision, (long)modRevision, (long)version);
                return true;
            }
        }

        record = default;
        return false;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadVarint(ReadOnlySpan<byte> bytes, ref int at, out ulong number)
    {
        if ((uint)at < (uint)bytes.Length && bytes[at] < 0x80)
        {
            number = bytes[at++];
            return true;
        }

        return TryReadLongVarint(bytes, ref at, out number);
    }

    private static bool TryReadLongVarint(ReadOnlySpan<byte> bytes, ref int at, out ulong number)
    {
        number = 0;
        for (var shift = 0; shift < 7 * MaxVarintBytes && (uint)at < (uint)bytes.Length; shift += 7)
        {
            var next = bytes[at++];
            number |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return true;
            }
        }

        return false;
    }

    private static int LengthOf(ulong number) => (63 - (int)ulong.LeadingZeroCount(number | 1)) / 7 + 1;

    private static void WriteVarint(Span<byte> destination, ref int at, ulong number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            destination[at++] = (byte)(number | 0x80);
        }

        destination[at++] = (byte)number;
    }
}
