using System.Diagnostics.CodeAnalysis;
using Keva.Orleans;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Messaging;
using Orleans.Providers;
using Orleans.Runtime.Hosting;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Hosting;

/// <summary>Adds Keva's providers to silos and clients. They use the application's Keva client, and add it if there is none.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter, so no call is ambiguous.")]
public static class KevaOrleansHosting
{
    /// <summary>Keeps the membership table in Keva.</summary>
    public static ISiloBuilder UseKevaClustering(this ISiloBuilder builder, Action<KevaOrleansOptions>? configure = null)
    {
        var options = Create(configure);
        builder.Services.AddClientFor(options).AddSingleton<IMembershipTable>(services => CreateTable(services, options));
        return builder;
    }

    /// <summary>Finds the silos in their membership table. The client needs the silos' service id and cluster id.</summary>
    public static IClientBuilder UseKevaClustering(this IClientBuilder builder, Action<KevaOrleansOptions>? configure = null)
    {
        var options = Create(configure);
        builder.Services.AddClientFor(options).AddSingleton<IGatewayListProvider>(services =>
            new KevaGatewayListProvider(
                CreateTable(services, options, right: "read"), services.GetRequiredService<IOptions<GatewayOptions>>().Value));
        return builder;
    }

    /// <summary>Keeps the states in Keva that name this storage. A serialized state can have up to 1 MiB.</summary>
    public static ISiloBuilder AddKevaGrainStorage(
        this ISiloBuilder builder, string name, Action<KevaGrainStorageOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = Create(configure);
        builder.Services.AddClientFor(options).AddGrainStorage(name, (services, _) => new KevaGrainStorage(
            ServiceStore.Of(services, options),
            name,
            options.GrainStorageSerializer
                ?? services.GetKeyedService<IGrainStorageSerializer>(name)
                ?? services.GetRequiredService<IGrainStorageSerializer>(),
            services.GetRequiredService<IActivatorProvider>()));
        return builder;
    }

    /// <summary>Keeps the states in Keva that name no storage.</summary>
    public static ISiloBuilder AddKevaGrainStorageAsDefault(this ISiloBuilder builder, Action<KevaGrainStorageOptions>? configure = null) =>
        builder.AddKevaGrainStorage(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME, configure);

    /// <summary>Keeps the reminders in Keva.</summary>
    public static ISiloBuilder UseKevaReminderService(this ISiloBuilder builder, Action<KevaOrleansOptions>? configure = null)
    {
        var options = Create(configure);
        builder.AddReminders().Services.AddClientFor(options)
            .AddSingleton<IReminderTable>(services => new KevaReminderTable(ServiceStore.Of(services, options)));
        return builder;
    }

    private static T Create<T>(Action<T>? configure)
        where T : KevaOrleansOptions, new()
    {
        var options = new T();
        configure?.Invoke(options);
        ArgumentNullException.ThrowIfNull(options.KeyPrefix);
        return options;
    }

    private static KevaMembershipTable CreateTable(IServiceProvider services, KevaOrleansOptions options, string right = "write") =>
        new(ServiceStore.Of(services, options, right), services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId);
}
