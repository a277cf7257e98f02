using Keva.Node.Base;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Layers;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Embedding;
using Keva.Node.Hosting.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

// The class is in Microsoft's namespace, so that code that builds a host needs no extra "using" directive.
namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a Keva node to any .NET host.</summary>
public static class KevaServiceCollectionExtensions
{
    /// <summary>
    /// Adds a node with these options. The host starts and stops the node. If the node fails, the host stops. Code in the host can ask
    /// for <see cref="IKeyValueStore"/>, <see cref="IKeyValueService"/>, <see cref="ISessionService"/>, <see cref="ILockService"/>,
    /// <see cref="IClusterService"/> and <see cref="IGossipService"/>. Other programs use the node over HTTP.
    /// </summary>
    /// <exception cref="KevaConfigurationException">The options are invalid. Thrown when the host starts.</exception>
    public static IServiceCollection AddKeva(this IServiceCollection services, StartOptions options)
    {
        if (services.Any(service => service.ServiceType == typeof(KevaNode)))
        {
            return services;
        }

        services.TryAddSingleton(_ => EmbeddedSettings.Load(options));
        services.AddSingleton(provider =>
        {
            var settings = provider.GetRequiredService<NodeSettings>();
            var loggers = provider.GetRequiredService<ILoggerFactory>();
            if (provider.GetService<IConfiguration>() is { } configuration && configuration.GetSection("Keva").Exists())
            {
                foreach (var (key, path) in EmbeddedSettings.FindIgnored(configuration, options))
                {
                    NodeLog.SettingIgnored(loggers.CreateLogger<KevaNode>(), key, path, EnvironmentLayer.NameOf(path));
                }
            }

            return new KevaNode(settings, loggers, ApplicationActorSystem.Find(provider), provider.GetService<ProgramPorts>());
        });
        services.AddSingleton<EmbeddedServices>();
        services.TryAddSingleton<IKeyValueStore>(provider => provider.GetRequiredService<EmbeddedServices>());
        services.TryAddSingleton<IKeyValueService>(provider => provider.GetRequiredService<EmbeddedServices>());
        services.TryAddSingleton<IGossipService>(provider => provider.GetRequiredService<EmbeddedServices>());
        services.TryAddSingleton<IClusterService>(provider => provider.GetRequiredService<EmbeddedServices>());
        services.TryAddSingleton<ISessionService>(provider => provider.GetRequiredService<EmbeddedServices>());
        services.TryAddSingleton<ILockService>(provider => provider.GetRequiredService<EmbeddedServices>());
        services.AddHostedService<KevaHostedService>();
        return services;
    }
}
