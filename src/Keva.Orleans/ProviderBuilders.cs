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
        builder.UseKevaClustering(configurationSection.ApplyTo);

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseKevaClustering(configurationSection.ApplyTo);
}

internal sealed class GrainStorageBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        builder.AddKevaGrainStorage(name!, configurationSection.ApplyTo);
        if (configurationSection["SerializerKey"] is { Length: > 0 } key && key != name)
        {
            builder.Services.AddKeyedSingleton(name, (services, _) => services.GetRequiredKeyedService<IGrainStorageSerializer>(key));
        }
    }
}

internal sealed class RemindersBuilder : IProviderBuilder<ISiloBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection) =>
        builder.UseKevaReminderService(configurationSection.ApplyTo);
}

file static class ProviderSection
{
    public static void ApplyTo(this IConfigurationSection section, KevaOrleansOptions options)
    {
        options.KeyPrefix = section["KeyPrefix"] ?? options.KeyPrefix;
        options.ClientName = section["ServiceKey"] is { Length: > 0 } key ? key : null;
    }
}
