using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds Keva to the health checks of an application.</summary>
public static class KevaHealthCheckExtensions
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Adds a check that a node can serve requests, and accepts the token of the application's <see cref="KevaClient"/>. If the token
    /// has lacked a right in the last minute, if the store is full, if settings or mirrors are out of date, or if the settings do not fit
    /// the application's options, the check reports <see cref="HealthStatus.Degraded"/>. Never use it for a liveness probe.
    /// </summary>
    /// <param name="builder">The health checks of the application.</param>
    /// <param name="name">The name of the check.</param>
    /// <param name="failureStatus">
    /// What the check reports if it fails. The default is <see cref="HealthStatus.Unhealthy"/>. If the application uses
    /// Keva only as a cache, <see cref="HealthStatus.Degraded"/> keeps the application's instances in service.
    /// </param>
    /// <param name="tags">The tags of the check. It also has the tag <c>keva</c>, by which service discovery ignores it.</param>
    /// <param name="timeout">How long the check waits for a node. The default is 3 s, which is enough for an election.</param>
    /// <param name="clientName">The name of the client that <c>AddKeyedKevaClient</c> has added; null for the one without a name.</param>
    public static IHealthChecksBuilder AddKeva(
        this IHealthChecksBuilder builder,
        string name = "keva",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null,
        string? clientName = null)
    {
        if (clientName is null)
        {
            builder.Services.AddKevaClient();
        }

        var options = new OptionsCheck(builder.Services);
        return builder.Add(new HealthCheckRegistration(
            name,
            provider => new KevaHealthCheck(
                ResolveClient(provider, clientName).WithTimeout(timeout ?? DefaultTimeout),
                clientName is null ? provider.GetService<IConfiguration>() as IConfigurationRoot : null)
            {
                CheckOptions = configuration => options.FindProblems(configuration, provider),
            },
            failureStatus,
            [.. tags ?? [], "keva"]));
    }

    private static KevaClient ResolveClient(IServiceProvider services, string? name) =>
        name is null ? services.GetRequiredService<KevaClient>() : services.GetRequiredKeyedService<KevaClient>(name);
}
