using Keva.Client;
using Keva.Extensions.Queues;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds job queues and their workers to the services of an application.</summary>
public static class KevaQueueServices
{
    /// <summary>
    /// Adds a <see cref="KevaQueue{T}"/>, and the client if the application has none. If several queues have the same type, get each with
    /// <c>[FromKeyedServices(name)]</c>. For another client or serializer, register your own queue under that key.
    /// </summary>
    public static IServiceCollection AddKevaQueue<T>(this IServiceCollection services, string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        services.AddKevaClient();
        services.TryAddKeyedSingleton(name, (provider, _) => new KevaQueue<T>(provider.GetRequiredService<IKevaClient>(), name));
        services.TryAddSingleton(provider => provider.GetKeyedServices<KevaQueue<T>>(KeyedService.AnyKey).Skip(1).Any()
            ? throw new InvalidOperationException($"Several queues have jobs of {typeof(T).Name}. Choose one with [FromKeyedServices].")
            : provider.GetRequiredKeyedService<KevaQueue<T>>(name));
        return services;
    }

    /// <summary>Adds the queue, and a hosted service that runs its jobs. Each job gets its handler from a new scope.</summary>
    public static IServiceCollection AddKevaWorker<T, THandler>(
        this IServiceCollection services, string name, KevaWorkerOptions? options = null)
        where THandler : class, IKevaJobHandler<T>
    {
        services.AddKevaQueue<T>(name).TryAddScoped<THandler>();

        // AddHostedService would ignore a second worker of the same types.
        return services.AddSingleton<IHostedService>(provider => new HostedWorker<T, THandler>(provider, name, options ?? new()));
    }
}
