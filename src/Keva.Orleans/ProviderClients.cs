using Keva.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Keva.Orleans;

/// <summary>Finds a provider's client. Aspire names a connection string, and the application need not add a client of that name.</summary>
internal static class ProviderClients
{
    private const string UnnamedConnection = "keva";

    public static IServiceCollection AddClientFor(this IServiceCollection services, KevaOrleansOptions options)
    {
        if (options.ClientName is { } name)
        {
            services.TryAddKeyedSingleton(new FallbackKey(name), (provider, _) => new KevaClient(OptionsOf(provider, name)));
        }

        return services.AddKevaClient();
    }

    public static KevaClient GetClientFor(this IServiceProvider services, KevaOrleansOptions options) =>
        services.GetKeyedService<KevaClient>(options.ClientName)
        ?? (options.ClientName is { } name && !MeansUnnamedClient(services, name)
            ? services.GetRequiredKeyedService<KevaClient>(new FallbackKey(name))
            : services.GetRequiredService<KevaClient>());

    /// <summary>The unnamed client's token must reach only that client's nodes.</summary>
    private static bool MeansUnnamedClient(IServiceProvider services, string name) =>
        name.Equals(UnnamedConnection, StringComparison.OrdinalIgnoreCase)
        || (OptionsOf(services, name) is { Token: null, TokenFile: null, AuthorityFile: null, Addresses: var addresses }
            && addresses == (OptionsOf(services, Options.DefaultName).Addresses ?? Environment.GetEnvironmentVariable("KEVA_ADDRESS")));

    private static KevaClientOptions OptionsOf(IServiceProvider services, string name) =>
        services.GetRequiredService<IOptionsMonitor<KevaClientOptions>>().Get(name);

    /// <summary>Under the name itself, this client would displace a client that the application adds later.</summary>
    private sealed record FallbackKey(string Name);
}
