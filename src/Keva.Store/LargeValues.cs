using System.Runtime.InteropServices;

namespace Keva.Store;

/// <summary>Decides which values a record shares with the log, instead of copying them.</summary>
internal static class LargeValues
{
    public const int MinBytes = 16 * 1024;

    // From this size on, an array lies in the large object heap. A small node with many watchers ran out of memory when its records
    // borrowed such arrays.
    private const int MaxArrayBytes = 84_000;

    // The limit on data counts only the value, so the rest of its array must be a small fraction.
    private const int ValueBytesPerSpareByte = 16;

    /// <summary>Whether the value is large, and fills nearly all of its array. So no record keeps other entries of a batch alive.</summary>
    public static bool MayBorrow(ReadOnlyMemory<byte> value) =>
        value.Length >= MinBytes
        && MemoryMarshal.TryGetArray(value, out var segment)
        && segment.Array!.Length <= MaxArrayBytes
        && segment.Array.Length - value.Length <= value.Length / ValueBytesPerSpareByte;
}
