using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Keva.Journal.Storage;

/// <summary>
/// Computes CRC-32C (Castagnoli, RFC 3720 §12.1), which CPUs support in hardware. The input is a run of bytes, or several fields one after
/// the other. The checksum detects every burst error of up to 32 bits. For the record sizes that Keva uses, it also detects any change of
/// up to five bits. It does not protect against deliberate tampering.
/// </summary>
internal struct Crc32C
{
    private const int StripeWords = 512;
    private const int RoundBytes = 3 * StripeWords * sizeof(ulong);

    /// <summary>The checksum of all fields that were added; 0 if there were none.</summary>
    public uint Value { get; private set; }

    /// <summary>Continues a checksum with more bytes. Pass 0 to begin a new checksum.</summary>
    public static uint Append(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var state = ~checksum;
        for (; bytes.Length >= RoundBytes && Sse42.X64.IsSupported; bytes = bytes[RoundBytes..])
        {
            state = Stripes.Append(state, MemoryMarshal.Cast<byte, ulong>(bytes));
        }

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

    /// <summary>
    /// The processor's instruction takes three cycles, but a new one can start in every cycle. So this class computes three stripes side by
    /// side. A CRC is linear: the state after two stripes is the first stripe's state, continued over zeros, xor the second stripe's state.
    /// </summary>
    private static class Stripes
    {
        // For each bit of the state: what a stripe of zeros turns that bit into.
        private static readonly uint[] AfterZeros = ComputeAfterZeros();

        public static uint Append(uint state, ReadOnlySpan<ulong> words)
        {
            // Not BitOperations: in the native program, each of its calls would check the processor again.
            var (first, second, third) = ((ulong)state, 0UL, 0UL);
            words = words[..(3 * StripeWords)];
            for (var i = 0; i < StripeWords; i++)
            {
                first = Sse42.X64.Crc32(first, words[i]);
                second = Sse42.X64.Crc32(second, words[StripeWords + i]);
                third = Sse42.X64.Crc32(third, words[(2 * StripeWords) + i]);
            }

            return SkipStripe(SkipStripe((uint)first) ^ (uint)second) ^ (uint)third;
        }

        private static uint SkipStripe(uint state)
        {
            var result = 0U;
            for (; state != 0; state &= state - 1)
            {
                result ^= AfterZeros[BitOperations.TrailingZeroCount(state)];
            }

            return result;
        }

        private static uint[] ComputeAfterZeros()
        {
            var states = new uint[32];
            for (var bit = 0; bit < states.Length; bit++)
            {
                states[bit] = 1U << bit;
                for (var i = 0; i < StripeWords; i++)
                {
                    states[bit] = BitOperations.Crc32C(states[bit], 0UL);
                }
            }

            return states;
        }
    }
}
