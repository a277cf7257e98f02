using Keva.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds Keva's client to the services of an application.</summary>
public static partial class KevaClientServices
{
    /// <summary>
    /// Registers a singleton <see cref="KevaClient"/>, which can also be resolved as <see cref="IKevaClient"/>. The client reads the
    /// addresses of the nodes from the connection string <c>keva</c> or <c>Keva:Addresses</c>, and the other options from
    /// <c>Keva:Token</c>, <c>Keva:TokenFile</c>, <c>Keva:AuthorityFile</c> and <c>Keva:Timeout</c>. For missing values it uses the
    /// environment (see <see cref="KevaClientOptions"/>). If an option is invalid, the application does not start.
    /// </summary>
    public static IServiceCollection AddKevaClient(this IServiceCollection services) => services.AddKevaClient(static _ => { });

    /// <summary>
    /// Registers a singleton <see cref="KevaClient"/>. If an earlier call has given other addresses, the addresses of this call replace
    /// them.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="addresses">The URLs of nodes, separated by commas: <c>http://a:3800,http://b:3800</c>.</param>
    public static IServiceCollection AddKevaClient(this IServiceCollection services, string addresses)
    {
        services.AddSingleton(new GivenAddresses(addresses));
        return services.AddKevaClient(options => options.Addresses = addresses);
    }

    /// <inheritdoc cref="AddKevaClient(IServiceCollection)"/>
    /// <param name="services">The services of the application.</param>
    /// <param name="configure">Changes the options.</param>
    public static IServiceCollection AddKevaClient(this IServiceCollection services, Action<KevaClientOptions> configure)
    {
        AddOptions(services, Options.Options.DefaultName, configure);
        services.TryAddSingleton(static provider =>
        {
            var options = provider.GetRequiredService<IOptionsMonitor<KevaClientOptions>>().CurrentValue;
            if (provider.GetServices<GivenAddresses>().Distinct().Skip(1).Any() && options.LoggerFactory is { } loggers)
            {
                LogSeveralClusters(loggers.CreateLogger<KevaClient>(), options.Addresses);
            }

            return Create(provider, options);
        });
        services.TryAddSingleton<IKevaClient>(static provider => provider.GetRequiredService<KevaClient>());
        return services;
    }

    /// <summary>
    /// Adds a <see cref="KevaClient"/> for one of several clusters. Services get it with <c>[FromKeyedServices("orders")]</c>. The client
    /// reads the addresses of the nodes from the connection string that has the client's name, here <c>orders</c>. It reads the other
    /// options from <c>Keva:orders:Token</c> and so on. It uses neither <c>KEVA_ADDRESS</c> nor <c>KEVA_TOKEN</c>. Without addresses, the
    /// application does not start.
    /// </summary>
    /// <param name="services">The services of the application.</param>
    /// <param name="name">The name of the client, such as <c>orders</c>.</param>
    /// <param name="configure">Changes the options.</param>
    public static IServiceCollection AddKeyedKevaClient(
        this IServiceCollection services, string name, Action<KevaClientOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        AddOptions(services, name, configure ?? (static _ => { }));
        services.TryAddKeyedSingleton(
            name,
            static (provider, key) =>
                Create(provider, provider.GetRequiredService<IOptionsMonitor<KevaClientOptions>>().Get((string)key!)));
        services.TryAddKeyedSingleton<IKevaClient>(name, static (provider, key) => provider.GetRequiredKeyedService<KevaClient>(key));
        return services;
    }

    private static KevaClient Create(IServiceProvider provider, KevaClientOptions options)
    {
        // An application may keep settings of its own in the section, so an unknown setting is no error.
        if (provider.GetService<IConfiguration>() is { } configuration && options.LoggerFactory is { } loggers)
        {
            foreach (var setting in ClientOptionsSetup.UnknownSettings(configuration, options.Name))
            {
                LogUnknownSetting(loggers.CreateLogger<KevaClient>(), setting);
            }
        }

        return new KevaClient(options);
    }

    private static void AddOptions(IServiceCollection services, string name, Action<KevaClientOptions> configure)
    {
        // The application's configuration is applied first, so that options set in code override it.
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureOptions<KevaClientOptions>, ClientOptionsSetup>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<KevaClientOptions>, ClientOptionsSetup>());
        object? key = name.Length == 0 ? null : name;
        var isFirst = !services.Any(service => service.ServiceType == typeof(KevaClient) && Equals(service.ServiceKey, key));
        var options = services.AddOptions<KevaClientOptions>(name);
        _ = isFirst
            ? options.Configure(configure)
            : options.Configure<IServiceProvider>((options, provider) => Reconfigure(provider, name, options, configure));
        options.ValidateOnStart();
    }

    /// <summary>
    /// Applies the options when the same client is registered again. If the new registration has different addresses, the earlier options
    /// are discarded, because they may contain a token that must not be sent to another cluster.
    /// </summary>
    private static void Reconfigure(
        IServiceProvider provider, string name, KevaClientOptions options, Action<KevaClientOptions> configure)
    {
        var addresses = options.Addresses;
        configure(options);
        if (options.Addresses != addresses)
        {
            options.Reset();
            new ClientOptionsSetup(provider).Configure(name, options);
            configure(options);
        }
    }

    [LoggerMessage(
        20,
        LogLevel.Warning,
        "AddKevaClient was called with the addresses of different nodes. The last call counts: {Addresses}. "
        + "For several clusters, use AddKeyedKevaClient.")]
    private static partial void LogSeveralClusters(ILogger logger, string? addresses);

    [LoggerMessage(
        21,
        LogLevel.Warning,
        "The Keva client ignores {Setting}. Its settings are Addresses, Token, TokenFile, AuthorityFile and Timeout.")]
    private static partial void LogUnknownSetting(ILogger logger, string setting);

    /// <summary>The addresses that were passed to <see cref="AddKevaClient(IServiceCollection, string)"/>.</summary>
    private sealed record GivenAddresses(string Text);
}
