using Keva.AspNetCore;
using Keva.AspNetCore.OutputCaching;
using Keva.Client;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a shared output cache to the services of an application.</summary>
public static class KevaOutputCacheServices
{
    /// <summary>
    /// Adds ASP.NET's output caching, with its pages and tags in Keva. Adds the <see cref="KevaClient"/> if the application has none.
    /// All instances together store about <see cref="OutputCacheOptions.SizeLimit"/>, or a quarter of Keva's store if that is less.
    /// </summary>
    public static IServiceCollection AddKevaOutputCache(this IServiceCollection services, Action<KevaOutputCacheOptions>? configure = null)
    {
        var options = new KevaOutputCacheOptions();
        configure?.Invoke(options);
        ArgumentNullException.ThrowIfNull(options.KeyPrefix);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.MaxPageBytes);
        return services.AddKevaClient().AddOutputCache().Replace(ServiceDescriptor.Singleton<IOutputCacheStore>(provider =>
            new KevaOutputCacheStore(
                provider.GetRequiredKeyedService<KevaClient>(options.ClientName),
                options,
                provider.GetRequiredService<IOptions<OutputCacheOptions>>().Value.SizeLimit,
                provider.GetRequiredService<ILogger<KevaOutputCacheStore>>())));
    }
}
