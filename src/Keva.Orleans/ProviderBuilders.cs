using Keva.Client;
using Keva.Orleans;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Storage;

[assembly: RegisterProvider("Keva", "Clustering", "Silo", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("Keva", "Clustering", "Client", typeof(ClusteringBuilder))]
[assembly: RegisterProvider("Keva", "GrainStorage", "Silo", typeof(GrainStorageBuilder))]
[assembly: RegisterProvider("Keva", "Reminders", "Silo", typeof(RemindersBuilder))]

namespace Keva.Orleans;

// Orleans calls these classes if a section of its configuration has the ProviderType "Keva".
internal sealed class ClusteringBuilder : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseKevaClustering(options => configurationSection.ApplyTo(options, builder.Services));

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseKevaClustering(options => configurationSection.ApplyTo(options, builder.Services));
}

internal sealed class GrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        builder.AddKevaGrainStorage(name!, options => configurationSection.ApplyTo(options, builder.Services));
        if (configurationSection["SerializerKey"] is { Length: > 0 } key && key != name)
        {
            builder.Services.AddKeyedSingleton(name, (services, _) => services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}

internal sealed class RemindersBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseKevaReminderService(options => configurationSection.ApplyTo(options, builder.Services));
}

file static class ProviderSection
{
    public static void ApplyTo(this IConfigurationSection section, KevaOrleansOptions options, IServiceCollection services)
    {
        options.KeyPrefix = section["KeyPrefix"] ?? options.KeyPrefix;

        // Orleans' providers for Redis have the same precedence.
        options.ClientName = section.Read("ServiceKey") ?? section.AddOwnConnection(services) ?? section.Read("ConnectionName");
    }

    /// <summary>Returns the name of the client's options; null if the section has no connection string.</summary>
    private static string? AddOwnConnection(this IConfigurationSection section, IServiceCollection services)
    {
        if (section.Read("ConnectionString") is not { } addresses)
        {
            return null;
        }

        services.Configure<KevaClientOptions>(section.Path, client =>
        {
            client.Addresses = addresses;
            client.Token = section.Read("Token");
            client.TokenFile = section.Read("TokenFile");
            client.AuthorityFile = section.Read("AuthorityFile");
        });
        return section.Path;
    }

    private static string? Read(this IConfigurationSection section, string key) => section[key] is { Length: > 0 } value ? value : null;
}
