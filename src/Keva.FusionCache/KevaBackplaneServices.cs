using System.Diagnostics.CodeAnalysis;
using Keva.Client;
using Keva.FusionCache;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ZiggyCreatures.Caching.Fusion;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects the FusionCaches of an application's instances.</summary>
[SuppressMessage("ApiDesign", "RS0027", Justification = "The longer overload has only required parameters.")]
public static class KevaBackplaneServices
{
    /// <summary>
    /// Tells the other instances about each change of the cache, so that they drop their local copies. Adds the <see cref="KevaClient"/> if
    /// the application has none.
    /// </summary>
    /// <param name="clientName">The name that <c>AddKeyedKevaClient</c> was given. Null means the client without a name.</param>
    public static IFusionCacheBuilder WithKevaBackplane(this IFusionCacheBuilder builder, string? clientName = null) =>
        builder.WithKevaBackplane(clientName, keyPrefix: "backplane/");

    /// <inheritdoc cref="WithKevaBackplane(IFusionCacheBuilder, string)"/>
    /// <param name="keyPrefix">The beginning of the channel's key, instead of <c>backplane/</c>.</param>
    public static IFusionCacheBuilder WithKevaBackplane(this IFusionCacheBuilder builder, string? clientName, string keyPrefix)
    {
        ArgumentNullException.ThrowIfNull(keyPrefix);
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddKevaClient();

        // The builder calls the functions below in this order, when it builds the cache.
        var options = new FusionCacheOptions();
        MemoryCache? memory = null;
        builder.WithOptions(given =>
        {
            // An entry that is cached before the subscription could miss its removal.
            given.WaitForInitialBackplaneSubscribe = true;
            options = given;
        });
        if (builder is { UseRegisteredMemoryCache: false, MemoryCache: null, MemoryCacheFactory: null })
        {
            // FusionCache would create the same memory, but offers no way to list its keys.
            builder.MemoryCacheFactory = provider => memory = new MemoryCache(
                new MemoryCacheOptions { Clock = new MemoryClock(provider.GetRequiredKeyedService<KevaClient>(clientName).Runtime.Clock) });
        }

        return builder.WithBackplane(provider => new KevaBackplane(
            provider.GetRequiredKeyedService<KevaClient>(clientName),
            keyPrefix,
            new LocalEntries(() => provider.GetRequiredService<IFusionCacheProvider>().GetCache(builder.CacheName), options, memory),
            provider.GetService<IDistributedCache>() as IObservableCache,
            provider.GetService<ILogger<KevaBackplane>>() ?? NullLogger<KevaBackplane>.Instance));
    }

    private sealed class MemoryClock(TimeProvider clock) : ISystemClock
    {
        public DateTimeOffset UtcNow => clock.GetUtcNow();
    }
}
