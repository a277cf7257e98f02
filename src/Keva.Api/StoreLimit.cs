namespace Keva.Api;

/// <summary>Says when a node counts as full, so that warnings and health checks agree.</summary>
internal static class StoreLimit
{
    /// <summary>The use never reaches the limit exactly. The store counts as full if a large value no longer fits.</summary>
    public static bool IsReached(long usedBytes, long maxBytes, long largestWrite) =>
        maxBytes - usedBytes < Math.Min(largestWrite, maxBytes / 100);
}
