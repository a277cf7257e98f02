using Microsoft.Extensions.Caching.Memory;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Keva.FusionCache;

/// <summary>
/// Expires the entries that one instance has in its memory. FusionCache's <c>Clear</c> is only the last resort for that: it also condemns
/// the older entries of the shared cache, and <c>TryGet</c> then removes those for all instances.
/// </summary>
/// <param name="memory">The cache's memory; null if the application has supplied its own, which may hold other things.</param>
internal sealed class LocalEntries(Func<IFusionCache> findCache, FusionCacheOptions options, MemoryCache? memory)
{
    // FusionCache stores the time of a clearing as an entry, which must outlast the others.
    private static readonly FusionCacheEntryOptions OnlyHere = new(TimeSpan.FromDays(365))
    {
        SkipDistributedCacheRead = true,
        SkipDistributedCacheWrite = true,
        SkipBackplaneNotifications = true,
        Size = 0,
    };

    private static readonly FusionCacheEntryOptions FromSharedCache = new()
    {
        SkipMemoryCacheWrite = true,
        ReThrowDistributedCacheExceptions = true,
    };

    /// <param name="deliver">Hands a message to the cache.</param>
    /// <exception cref="InvalidOperationException">The application has supplied its own memory, and has turned tagging off.</exception>
    public async Task ExpireAsync(Func<BackplaneMessage, ValueTask> deliver, CancellationToken cancellation)
    {
        var cache = findCache();
        if (memory is null)
        {
            await cache.ClearAsync(allowFailSafe: true, OnlyHere, cancellation).ConfigureAwait(false);
            return;
        }

        var prefix = options.CacheKeyPrefix ?? "";
        foreach (var key in memory.Keys.OfType<string>().Where(key => key.Length > prefix.Length))
        {
            await cache.ExpireAsync(key[prefix.Length..], OnlyHere, cancellation).ConfigureAwait(false);
        }

        if (!cache.HasDistributedCache || options.DisableTagging)
        {
            return;
        }

        // A missed message may have been another instance's Clear. FusionCache reads the time of a clearing only once by itself.
        var names = options.InternalStrings;
        foreach (var key in new[] { names.TagCacheKeyPrefix + names.ClearRemoveTag, names.TagCacheKeyPrefix + names.ClearExpireTag })
        {
            if (await cache.GetOrDefaultAsync(key, 0L, FromSharedCache, cancellation).ConfigureAwait(false) is > 0 and var time)
            {
                await deliver(BackplaneMessage.CreateForEntrySet(nameof(KevaBackplane), prefix + key, time)).ConfigureAwait(false);
            }
        }
    }
}
