using System.Numerics;
using System.Runtime.CompilerServices;

namespace Keva.Store;

/// <summary>Numbers of variable length: seven bits in each byte, the lowest bits first. Only for bytes that the store wrote.</summary>
internal static class Varint
{
    public static int SizeOf(long number) => (BitOperations.Log2((ulong)number) / 7) + 1;

    public static void Write(Span<byte> bytes, ref int at, long number)
    {
        var rest = (ulong)number;
        for (; rest >= 0x80; rest >>= 7)
        {
            bytes[at++] = (byte)(rest | 0x80);
        }

        bytes[at++] = (byte)rest;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Read(byte[] bytes, ref int at)
    {
        long next = bytes[at++];
        var number = next & 0x7f;
        for (var shift = 7; next >= 0x80; shift += 7)
        {
            next = bytes[at++];
            number |= (next & 0x7f) << shift;
        }

        return number;
    }
}
