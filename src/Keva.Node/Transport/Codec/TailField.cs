using System.Runtime.CompilerServices;

namespace Keva.Node.Transport.Codec;

/// <summary>
/// Writes and reads the field <c>tail</c> (number 15, bytes) of a protobuf message by hand, because the protobuf library would copy the
/// bytes. This works because <c>tail</c> is the last field of its message.
/// </summary>
internal static class TailField
{
    // (15 << 3) | 2: the field's number, and "length-delimited".
    private const byte Tag = 0x7a;
    private const int WireTypeVarint = 0;
    private const int WireTypeFixed64 = 1;
    private const int WireTypeLengthDelimited = 2;
    private const int WireTypeFixed32 = 5;

    /// <summary>The length of the tag and the length field in front of the bytes; 0 if there are no bytes.</summary>
    public static int PrefixLength(int tailLength)
    {
        if (tailLength == 0)
        {
            return 0;
        }

        var length = 2;
        for (var rest = (uint)tailLength >> 7; rest != 0; rest >>= 7)
        {
            length++;
        }

        return length;
    }

    public static void WritePrefix(Span<byte> destination, int tailLength)
    {
        if (tailLength == 0)
        {
            return;
        }

        destination[0] = Tag;
        var position = 1;
        var rest = (uint)tailLength;
        for (; rest > 0x7f; rest >>= 7)
        {
            destination[position++] = (byte)(rest | 0x80);
        }

        destination[position] = (byte)rest;
    }

    /// <summary>
    /// Splits a message into the part before its tail and the bytes of the tail. Returns false if this is not a protobuf message, or if
    /// something follows the tail.
    /// </summary>
    public static bool TrySplit(ReadOnlyMemory<byte> message, out ReadOnlyMemory<byte> head, out ReadOnlyMemory<byte> tail)
    {
        var bytes = message.Span;
        var position = 0;
        head = message;
        tail = ReadOnlyMemory<byte>.Empty;
        while (position < bytes.Length)
        {
            var start = position;
            if (!TryReadVarint(bytes, ref position, out var tag) || !TrySkip(bytes, ref position, tag, out var valueStart))
            {
                return false;
            }

            if (tag == Tag)
            {
                head = message[..start];
                tail = message[valueStart..position];
                return position == bytes.Length && valueStart - start == PrefixLength(tail.Length);
            }
        }

        return true;
    }

    /// <summary>
    /// Whether each field ends within the message. Check this before parsing a message with nested messages: if an inner message claims to
    /// be nearly 2 GiB long, the protobuf library's sum of lengths overflows, and the library reads and allocates beyond the end of the
    /// input.
    /// </summary>
    public static bool HasWholeFields(ReadOnlySpan<byte> message) => CountFields(message) is not null;

    /// <summary>Returns null unless the message <see cref="HasWholeFields"/>.</summary>
    public static int? CountFields(ReadOnlySpan<byte> message)
    {
        var count = 0;
        for (var position = 0; position < message.Length; count++)
        {
            if (!TrySkipField(message, ref position, out _, out _))
            {
                return null;
            }
        }

        return count;
    }

    /// <summary>Moves the position to the end of the next field. Returns false unless that field ends within the message.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TrySkipField(ReadOnlySpan<byte> message, ref int position, out ulong tag, out int valueStart)
    {
        valueStart = position;
        return TryReadVarint(message, ref position, out tag) && TrySkip(message, ref position, tag, out valueStart);
    }

    // This method and TryReadVarint run for each field of each message. If they are inlined, the read position stays in a register.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TrySkip(ReadOnlySpan<byte> bytes, ref int position, ulong tag, out int valueStart)
    {
        valueStart = position;
        ulong length;
        switch (tag & 7)
        {
            case WireTypeVarint:
                return TryReadVarint(bytes, ref position, out _);
            case WireTypeFixed64:
                length = sizeof(ulong);
                break;
            case WireTypeFixed32:
                length = sizeof(uint);
                break;
            case WireTypeLengthDelimited when TryReadVarint(bytes, ref position, out length):
                valueStart = position;
                break;
            default:
                return false;
        }

        if (length > (ulong)(bytes.Length - position))
        {
            return false;
        }

        position += (int)length;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadVarint(ReadOnlySpan<byte> bytes, ref int position, out ulong value)
    {
        value = 0;
        for (var shift = 0; shift < 64 && position < bytes.Length; shift += 7)
        {
            var next = bytes[position++];
            value |= (ulong)(next & 0x7f) << shift;
            if (next < 0x80)
            {
                return true;
            }
        }

        return false;
    }
}
