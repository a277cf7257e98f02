using System.Collections.Immutable;

namespace Keva.Node.Memory;

/// <summary>How many bytes a replica could evict, by the time that its keys have left to live.</summary>
/// <param name="UsedBytes">The replica's use when it counted its keys.</param>
/// <param name="Classes">The classes of lifetime that have keys, the shortest first.</param>
internal sealed record EvictableBytes(long UsedBytes, ImmutableArray<(int Lifetime, long Bytes)> Classes)
{
    /// <summary>The class of keys without a time to live, which is the last one.</summary>
    public const int NoExpiry = 160;

    // The lifetimes in one class differ by at most a fifth.
    private const int ClassesPerDoubling = 4;

    public static int ClassOf(double seconds) => Math.Min(NoExpiry - 1, (int)(ClassesPerDoubling * Math.Log2(1 + Math.Max(0, seconds))));

    /// <summary>Estimates the classes for a later use. The keys that have left had the least time, and new keys have the most.</summary>
    public IEnumerable<(int Lifetime, long Bytes)> EstimateAt(long usedBytes)
    {
        var gone = Math.Max(0, UsedBytes - usedBytes);
        foreach (var (lifetime, bytes) in Classes)
        {
            yield return (lifetime, Math.Max(0, bytes - gone));
            gone = Math.Max(0, gone - bytes);
        }

        // If the replica had no keys to evict, its new keys may be the next in line. Other groups must wait for its next count.
        yield return (Classes.IsEmpty ? 0 : Classes[^1].Lifetime, Math.Max(0, usedBytes - UsedBytes));
    }
}
