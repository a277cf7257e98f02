using System.Collections.Concurrent;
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
    private const int MaxNotedKeys = 100_000;

    // FusionCache stores the time of a clearing as an entry, which must outlast the others.
    private static readonly FusionCacheEntryOptions OnlyHere = new(TimeSpan.FromDays(365))
    {
        SkipDistributedCacheRead = true,
        SkipDistributedCacheWrite = true,
        SkipBackplaneNotifications = true,
        Size = 0,
    };

    private readonly ConcurrentDictionary<string, bool> unshared = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> failed = new(StringComparer.Ordinal);

    public IFusionCache Cache => field ??= findCache();

    public EntryNames Names { get; } = new(options);

    private IEnumerable<string> Keys => memory?.Keys.OfType<string>().Where(key => key.Length > Names.Prefix.Length) ?? [];

    /// <summary>A message that expires the older copies of an entry in each instance, also in the sender.</summary>
    public static BackplaneMessage ExpiryOf(string key, long timestamp) =>
        BackplaneMessage.CreateForEntryExpire(nameof(KevaBackplane), key, timestamp);

    /// <summary>Call this if the instance keeps a value that the shared cache has refused. FusionCache may still try to write it.</summary>
    public void KeepUnshared(string key) => Note(unshared, key);

    /// <summary>
    /// Call this if a set or its message has failed. FusionCache's recovery may later write the key's local copy to the shared cache.
    /// FusionCache does not report the end of that recovery, so the key stays noted.
    /// </summary>
    public void NoteFailure(string key) => Note(failed, key);

    /// <summary>Call this before an expiry, which renews the copy's timestamp. The old value would then be written as new.</summary>
    public ValueTask ForgetIfUnsharedAsync(string? key) => key is not null && unshared.TryRemove(key, out _) ? ForgetAsync(key) : default;

    /// <summary>Returns null unless this key of the shared cache is certainly one of this cache's entries.</summary>
    public string? FindKey(string sharedKey) =>
        Names.KeyOf(sharedKey) is { } key && (Names.AreDistinct || memory?.TryGetValue(key, out _) == true) ? key : null;

    /// <param name="deliver">Hands a message to the cache.</param>
    /// <exception cref="InvalidOperationException">The application has supplied its own memory, and has turned tagging off.</exception>
    public async Task ExpireAllAsync(Func<BackplaneMessage, ValueTask> deliver, CancellationToken cancellation)
    {
        var cache = Cache;
        if (memory is null)
        {
            await cache.ClearAsync(allowFailSafe: true, OnlyHere, cancellation).ConfigureAwait(false);
            return;
        }

        foreach (var key in Keys)
        {
            await (IsSharedTag(key) ? ForgetAsync(key) : cache.ExpireAsync(NameOf(key), OnlyHere, cancellation)).ConfigureAwait(false);
        }

        // A missed message may have been another instance's Clear. FusionCache reads the time of a clearing only once by itself.
        foreach (var key in Names.Clearings.Where(IsSharedTag))
        {
            await ReadTagAgainAsync(key, deliver, throws: true).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// The messages also make FusionCache give up its own recovery of these entries, unless that recovery is under way. So this method
    /// first removes each copy that a recovery could write.
    /// </summary>
    public async Task ExpireAllBeforeAsync(long timestamp, Func<BackplaneMessage, ValueTask> deliver)
    {
        foreach (var key in Keys)
        {
            await ForgetIfUnsharedAsync(key).ConfigureAwait(false);
            if (failed.ContainsKey(key))
            {
                await ForgetAsync(key).ConfigureAwait(false);
            }

            await (IsSharedTag(key) ? ForgetAsync(key) : deliver(ExpiryOf(key, timestamp))).ConfigureAwait(false);
        }
    }

    public async Task ExpireAsync(string key, long timestamp, Func<BackplaneMessage, ValueTask> deliver)
    {
        if (IsSharedTag(key))
        {
            await ReadTagAgainAsync(key, deliver, throws: false).ConfigureAwait(false);
        }
        else if (memory?.TryGetValue(key, out _) != false)
        {
            await deliver(ExpiryOf(key, timestamp)).ConfigureAwait(false);
        }
    }

    /// <summary>Repeats a <c>RemoveByTag</c> or a <c>Clear</c> with the present time, which undoes no later removal.</summary>
    public ValueTask RemoveTagAgainAsync(string tag)
    {
        var names = options.InternalStrings;
        var quietly = options.TagsDefaultEntryOptions.Duplicate();
        (quietly.ReThrowDistributedCacheExceptions, quietly.ReThrowBackplaneExceptions) = (false, false);
        return tag == names.ClearRemoveTag || tag == names.ClearExpireTag
            ? Cache.ClearAsync(allowFailSafe: tag == names.ClearExpireTag, quietly)
            : Cache.RemoveByTagAsync(tag, quietly);
    }

    /// <summary>Removes the local copy. If the copy only expired, FusionCache could write it back to the shared cache, as new.</summary>
    public ValueTask ForgetAsync(string key) => Cache.RemoveAsync(NameOf(key), OnlyHere);

    private static void Note(ConcurrentDictionary<string, bool> keys, string key)
    {
        if (keys.Count >= MaxNotedKeys)
        {
            keys.Clear();
        }

        keys[key] = true;
    }

    private string NameOf(string key) => key[Names.Prefix.Length..];

    private bool IsSharedTag(string key) => Names.TagOf(key) is not null && !options.DisableTagging && Cache.HasDistributedCache;

    private async Task ReadTagAgainAsync(string key, Func<BackplaneMessage, ValueTask> deliver, bool throws)
    {
        var onlyShared = new FusionCacheEntryOptions { ReThrowDistributedCacheExceptions = throws }.SetSkipMemoryCache();
        var shared = await Cache.GetOrDefaultAsync(NameOf(key), 0L, onlyShared).ConfigureAwait(false);
        if (shared > 0 && shared >= await Cache.GetOrDefaultAsync(NameOf(key), 0L, OnlyHere).ConfigureAwait(false))
        {
            await deliver(BackplaneMessage.CreateForEntrySet(nameof(KevaBackplane), key, shared)).ConfigureAwait(false);
        }
    }
}
