using Keva.AspNetCore;
using Keva.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a shared rate limit to the services of an application.</summary>
public static class KevaRateLimiterServices
{
    /// <summary>
    /// Adds a policy for <c>UseRateLimiter</c> and <c>RequireRateLimiting</c>. Requests beyond the limit get 429 with <c>Retry-After</c>.
    /// Adds the <see cref="KevaClient"/> if the application has none.
    /// </summary>
    /// <param name="policyName">All applications that use this name in one cluster share the limit.</param>
    public static IServiceCollection AddKevaRateLimiter(
        this IServiceCollection services, string policyName, Action<KevaRateLimiterOptions> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(policyName);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new KevaRateLimiterOptions();
        configure(options);
        ArgumentNullException.ThrowIfNull(options.KeyPrefix);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.PermitLimit, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.MaxPartitions, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Window, TimeSpan.FromSeconds(1));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Window, TimeSpan.FromDays(366));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        services.AddKevaClient().AddRateLimiter(static _ => { });
        services.AddOptions<RateLimiterOptions>().Configure<IServiceProvider>((middleware, provider) =>
        {
            var client = provider.GetRequiredKeyedService<KevaClient>(options.ClientName);
            var counters = new WindowCounters(client, policyName, options, provider.GetRequiredService<ILogger<WindowCounters>>());
            middleware.AddPolicy(policyName, new SharedLimitPolicy(counters, options, middleware));
        });
        return services;
    }
}
