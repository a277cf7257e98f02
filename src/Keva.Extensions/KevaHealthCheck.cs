using Keva.Client;
using Keva.Extensions.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Keva.Extensions;

/// <summary>
/// Checks that a node serves and accepts the token, that the store has room, that the application lacks no right, and that its settings and
/// mirrors are current.
/// </summary>
/// <param name="configuration">The application's settings, which have a client of their own; null if they do not matter.</param>
internal sealed class KevaHealthCheck(KevaClient client, IConfigurationRoot? configuration) : IHealthCheck
{
    /// <summary>Returns a sentence for each type of options that the given settings do not fit.</summary>
    public Func<IConfiguration, IReadOnlyList<string>> CheckOptions { get; init; } = static _ => [];

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            string[] problems = [.. await client.FindProblemsAsync(cancellationToken).ConfigureAwait(false), .. CheckSettings()];
            return problems.Length == 0 ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(string.Join(' ', problems));
        }
        catch (KevaException exception)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, exception.Message, exception);
        }
    }

    private IEnumerable<string> CheckSettings()
    {
        if (configuration?.Providers.OfType<KevaConfigurationProvider>().ToArray() is not [_, ..] providers)
        {
            return [];
        }

        return providers.SelectMany(static provider => provider.FindProblems()).Concat(CheckOptions(configuration));
    }
}
