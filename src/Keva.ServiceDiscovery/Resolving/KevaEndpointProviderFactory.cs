using System.Diagnostics.CodeAnalysis;
using Keva.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;

namespace Keva.ServiceDiscovery.Resolving;

/// <summary>
/// Keeps one watch for each service as long as the application runs. The framework drops a provider after seconds without a call, and the
/// last endpoints must survive that.
/// </summary>
internal sealed partial class KevaEndpointProviderFactory(
    KevaClient client, KevaServiceOptions options, ServiceDiscoveryOptions framework, ILogger logger)
    : IServiceEndpointProviderFactory, IDisposable
{
    private const int MaxServices = 1000;

    private readonly Lock gate = new();
    private readonly Dictionary<string, ServiceWatch> watches = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource stop = new();

    // A caller must notice an outage before the sessions of the instances end.
    private readonly KevaClient impatient = client.WithTimeout(options.SessionTime / 3);

    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        var isOurs = ServiceKeys.IsName(query.ServiceName);
        provider = isOurs && WatchOf(query.ServiceName) is { } watch ? new Provider(watch, query, options, framework) : null;
        return provider is not null;
    }

    public void Dispose() => stop.Cancel();

    private ServiceWatch? WatchOf(string name)
    {
        lock (gate)
        {
            if (watches.TryGetValue(name, out var watch))
            {
                return watch;
            }

            if (watches.Count == MaxServices)
            {
                LogTooMany(MaxServices, name);
                return null;
            }

            watch = watches[name] = new ServiceWatch(impatient, name, options, logger);
            _ = watch.RunAsync(stop.Token);
            return watch;
        }
    }

    [LoggerMessage(95, LogLevel.Warning, "This application has asked Keva for {Count} services, so it does not ask for '{Service}'.")]
    private partial void LogTooMany(int count, string service);

    private sealed class Provider(
        ServiceWatch watch, ServiceEndpointQuery query, KevaServiceOptions options, ServiceDiscoveryOptions framework)
        : IServiceEndpointProvider, IHostNameFeature
    {
        public string HostName => query.ServiceName;

        public async ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken)
        {
            // An earlier provider, such as the configuration, overrides Keva.
            if (endpoints.Endpoints.Count > 0)
            {
                return;
            }

            var (known, changed) = await watch.ReadAsync(cancellationToken).ConfigureAwait(false);
            endpoints.AddChangeToken(changed);
            var allowed = known.Where(one => one.AnswersTo(query.EndpointName)).Select(static one => one.Url).Where(IsAllowed).ToList();

            // The preferred scheme comes first, as in https+http://orders.
            var schemes = query.IncludedSchemes;
            var preferred = schemes.FirstOrDefault(scheme => allowed.Exists(url => Has(url, scheme)));
            foreach (var url in allowed.Where(url => schemes.Count == 0 || Has(url, preferred)))
            {
                var endpoint = ServiceEndpoint.Create(new UriEndPoint(url));
                endpoint.Features.Set<IHostNameFeature>(options.ShouldApplyHostNameMetadata(endpoint) ? this : null);
                endpoints.Endpoints.Add(endpoint);
            }
        }

        public ValueTask DisposeAsync() => default;

        private static bool Has(Uri url, string? scheme) => url.Scheme.Equals(scheme, StringComparison.OrdinalIgnoreCase);

        private bool IsAllowed(Uri url) => framework.AllowAllSchemes || framework.AllowedSchemes.Any(scheme => Has(url, scheme));
    }
}
