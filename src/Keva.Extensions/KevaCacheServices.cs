using System.Text;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Caching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a cache in Keva to the services of an application.</summary>
public static class KevaCacheServices
{
    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> that stores its entries in Keva. It uses the <see cref="KevaClient"/> of the application,
    /// and adds that client if the application has none.
    /// HybridCache and ASP.NET's session state use this cache without further configuration. Microsoft's HybridCache does not tell the
    /// other instances about removals. For that, use the package <c>Keva.FusionCache</c>.
    /// </summary>
    public static IServiceCollection AddKevaCache(this IServiceCollection services) => services.AddKevaCache(static _ => { });

    /// <inheritdoc cref="AddKevaCache(IServiceCollection)"/>
    /// <param name="services">The services of the application.</param>
    /// <param name="configure">Changes the options.</param>
    public static IServiceCollection AddKevaCache(this IServiceCollection services, Action<KevaCacheOptions> configure)
    {
        services.AddOptions<KevaCacheOptions>()
            .Configure(configure)
            .Validate(
                static options => options.Timeout > TimeSpan.Zero,
                $"{nameof(KevaCacheOptions)}.{nameof(KevaCacheOptions.Timeout)} must be longer than zero.")
            .Validate(
                static options => Encoding.UTF8.GetByteCount(options.InstanceName) <= CacheKeys.MaxPrefixBytes,
                $"{nameof(KevaCacheOptions)}.{nameof(KevaCacheOptions.InstanceName)} is too long: keys have up to 4096 bytes.")
            .Validate<IServiceProvider>(
                static (options, provider) =>
                    options.ClientName is null || provider.GetKeyedService<KevaClient>(options.ClientName) is not null,
                $"{nameof(KevaCacheOptions)}.{nameof(KevaCacheOptions.ClientName)} names no client. Add it with AddKeyedKevaClient.")
            .ValidateOnStart();
        services.AddKevaClient();
        services.TryAddSingleton(static provider =>
        {
            var options = provider.GetRequiredService<IOptions<KevaCacheOptions>>().Value;
            var client = options.ClientName is { } name
                ? provider.GetRequiredKeyedService<KevaClient>(name)
                : provider.GetRequiredService<KevaClient>();
            return new KevaCache(
                client, options, provider.GetService<TimeProvider>() ?? client.Runtime.Clock, provider.GetService<ILogger<KevaCache>>());
        });
        return services.AddSingleton<IDistributedCache>(static provider => provider.GetRequiredService<KevaCache>());
    }
}
