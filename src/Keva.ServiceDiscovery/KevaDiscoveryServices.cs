using Keva.Client;
using Keva.ServiceDiscovery;
using Keva.ServiceDiscovery.Registering;
using Keva.ServiceDiscovery.Resolving;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets services find each other. Both methods add the <see cref="KevaClient"/> if the application has none.</summary>
public static class KevaDiscoveryServices
{
    /// <summary>Registers this application's endpoints under a name, for as long as it runs and is not unhealthy.</summary>
    /// <param name="name">Callers use it as a host: up to 63 lowercase ASCII letters, digits and dashes.</param>
    /// <exception cref="ArgumentException">The name or an option is invalid.</exception>
    public static IServiceCollection AddKevaServiceRegistration(
        this IServiceCollection services, string name, Action<KevaRegistrationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!ServiceKeys.IsName(name))
        {
            throw new ArgumentException($"'{name}' is invalid: {ServiceKeys.NameRule}.", nameof(name));
        }

        var options = new KevaRegistrationOptions();
        configure?.Invoke(options);
        options.Validate();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.DrainTime, TimeSpan.Zero);
        InstanceEndpoint[] given =
        [
            .. options.Addresses.Select(address => InstanceEndpoint.Parse(address) ?? throw new ArgumentException(
                $"Callers cannot reach '{address}'. An address is a URL such as http://10.0.0.7:8080.", nameof(configure))),
        ];
        return services.AddKevaClient().AddSingleton<IHostedService>(provider =>
            new ServiceRegistration(provider, name, given, options, provider.GetRequiredService<ILogger<ServiceRegistration>>()));
    }

    /// <summary>
    /// Lets each <see cref="HttpClient"/> of <see cref="IHttpClientFactory"/> call registered services by name, as in <c>http://orders</c>.
    /// The application's configuration overrides Keva. If neither knows an endpoint, the name goes to DNS.
    /// </summary>
    public static IServiceCollection AddKevaServiceDiscovery(this IServiceCollection services, Action<KevaServiceOptions>? configure = null)
    {
        var options = new KevaServiceOptions();
        configure?.Invoke(options);
        options.Validate();
        services.AddKevaClient().AddServiceDiscovery().ConfigureHttpClientDefaults(static http => http.AddServiceDiscovery());
        services.PostConfigureAll<HttpClientFactoryOptions>(
            static http => http.HttpMessageHandlerBuilderActions.Add(HandlerOrder.ResolveOnceAndLast));

        // The pass-through provider answers for every name, so it must come after Keva. Its type is not public.
        var position = services.TakeWhile(static service => service.ServiceType != typeof(IServiceEndpointProviderFactory)
            || service.IsKeyedService
            || service.ImplementationType?.Name.StartsWith("PassThrough", StringComparison.Ordinal) != true).Count();
        services.Insert(position, ServiceDescriptor.Singleton<IServiceEndpointProviderFactory>(provider => new KevaEndpointProviderFactory(
            provider.GetRequiredKeyedService<KevaClient>(options.ClientName),
            options,
            provider.GetRequiredService<IOptions<ServiceDiscoveryOptions>>().Value,
            provider.GetRequiredService<ILogger<ServiceWatch>>())));
        return services;
    }
}
