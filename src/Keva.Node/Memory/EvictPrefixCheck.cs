using System.Numerics;

namespace Keva.Node.Memory;

/// <summary>Finds mistakes in <c>store.evict-prefixes</c>. Such prefixes are valid, so the node only warns of them.</summary>
internal static class EvictPrefixCheck
{
    /// <summary>Whether the prefix looks like a pattern, a quoted text or a list. It then probably matches no key.</summary>
    public static bool IsSuspect(byte[] prefix) => prefix.AsSpan().ContainsAny("*\"' "u8);

    /// <summary>A number that is equal on nodes with the same prefixes, in any order. It is never 0.</summary>
    public static uint FingerprintOf(IEnumerable<byte[]> prefixes) =>
        prefixes.Aggregate(0u, (sum, prefix) => unchecked(sum + prefix.Aggregate(uint.MaxValue, BitOperations.Crc32C))) | 1;
}
