using System.Diagnostics.CodeAnalysis;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Elections;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds a leader election to the services of an application.</summary>
public static class KevaLeaderServices
{
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    /// <summary>
    /// Adds a hosted service that runs <typeparamref name="TLeader"/> only while this instance leads. Adds the <see cref="KevaClient"/> if
    /// the application has none. <see cref="KevaClient.GetLockHolderAsync"/> tells who leads.
    /// </summary>
    /// <param name="name">The name of the election. The leader holds the lock with this name.</param>
    public static IServiceCollection AddKevaLeader<[DynamicallyAccessedMembers(Constructors)] TLeader>(
        this IServiceCollection services, string name, Action<KevaLeaderOptions>? configure = null)
        where TLeader : class, IKevaLeader
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var options = new KevaLeaderOptions();
        configure?.Invoke(options);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.LeaseTime, TimeSpan.FromSeconds(2));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.LeaseTime, TimeSpan.FromDays(1));
        services.AddKevaClient().TryAddScoped<TLeader>();

        // AddHostedService would drop a second election with the same type.
        return services.AddSingleton<IHostedService>(provider => new Candidate(
            provider,
            provider.GetRequiredKeyedService<KevaClient>(options.ClientName),
            name,
            options,
            async (fence, cancellation) =>
            {
                await using var scope = provider.CreateAsyncScope();
                await scope.ServiceProvider.GetRequiredService<TLeader>().LeadAsync(fence, cancellation).ConfigureAwait(false);
            },
            provider.GetRequiredService<ILogger<Candidate>>()));
    }
}
