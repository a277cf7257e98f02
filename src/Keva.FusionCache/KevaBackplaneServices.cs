using System.Diagnostics.CodeAnalysis;
using Keva.Client;
using Keva.FusionCache;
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

        // An entry that is cached before the subscription could miss its removal.
        return builder
            .WithOptions(static options => options.WaitForInitialBackplaneSubscribe = true)
            .WithBackplane(provider => new KevaBackplane(
                provider.GetRequiredKeyedService<KevaClient>(clientName),
                keyPrefix,
                () => provider.GetRequiredService<IFusionCacheProvider>().GetCache(builder.CacheName),
                provider.GetService<ILogger<KevaBackplane>>() ?? NullLogger<KevaBackplane>.Instance));
    }
}
