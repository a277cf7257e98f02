using Keva.Client;
using Keva.FusionCache;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using ZiggyCreatures.Caching.Fusion;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects the FusionCaches of an application's instances.</summary>
public static class KevaBackplaneServices
{
    /// <summary>
    /// Tells the other instances about each change of the cache, so that they drop their local copies. Adds the <see cref="KevaClient"/> if
    /// the application has none.
    /// </summary>
    /// <param name="clientName">The name that <c>AddKeyedKevaClient</c> was given. Null means the client without a name.</param>
    public static IFusionCacheBuilder WithKevaBackplane(this IFusionCacheBuilder builder, string? clientName = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.AddKevaClient();

        // An entry that is cached before the subscription could miss its removal.
        return builder
            .WithOptions(static options => options.WaitForInitialBackplaneSubscribe = true)
            .WithBackplane(provider => new KevaBackplane(
                provider.GetRequiredKeyedService<KevaClient>(clientName),
                () => provider.GetRequiredService<IFusionCacheProvider>().GetCache(builder.CacheName),
                provider.GetService<ILogger<KevaBackplane>>() ?? NullLogger<KevaBackplane>.Instance));
    }
}
