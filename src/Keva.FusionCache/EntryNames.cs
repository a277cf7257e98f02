using ZiggyCreatures.Caching.Fusion;

namespace Keva.FusionCache;

/// <summary>How FusionCache names an entry. The key in its memory and in its messages includes the cache's prefix.</summary>
internal sealed class EntryNames(FusionCacheOptions options)
{
    public string Prefix => options.CacheKeyPrefix ?? "";

    /// <summary>The entries in which FusionCache stores the times of its two kinds of <c>Clear</c>.</summary>
    public string[] Clearings => [TagPrefix + options.InternalStrings.ClearRemoveTag, TagPrefix + options.InternalStrings.ClearExpireTag];

    /// <summary>Whether the entries of this cache differ by their names from all other entries of the shared cache.</summary>
    public bool AreDistinct => options.DistributedCacheKeyModifierMode != CacheKeyModifierMode.None || Prefix.Length > 0;

    private string TagPrefix => Prefix + options.InternalStrings.TagCacheKeyPrefix;

    /// <summary>If this entry stores the time of a tag's last removal, returns the tag.</summary>
    public string? TagOf(string key) => key.StartsWith(TagPrefix, StringComparison.Ordinal) ? key[TagPrefix.Length..] : null;

    /// <summary>Returns null if this key of the shared cache belongs to something else, such as ASP.NET's sessions.</summary>
    public string? KeyOf(string sharedKey)
    {
        const string Version = FusionCacheOptions.DistributedCacheWireFormatVersion;
        var separator = options.InternalStrings.DistributedCacheWireFormatSeparator;
        var (before, after) = options.DistributedCacheKeyModifierMode switch
        {
            CacheKeyModifierMode.Prefix => (Version + separator, ""),
            CacheKeyModifierMode.Suffix => ("", separator + Version),
            _ => ("", ""),
        };
        return sharedKey.StartsWith(before + Prefix, StringComparison.Ordinal) && sharedKey.EndsWith(after, StringComparison.Ordinal)
            ? sharedKey[before.Length..^after.Length]
            : null;
    }
}
