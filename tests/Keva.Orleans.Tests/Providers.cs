using Keva.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Orleans.Tests;

/// <summary>A node, and hosts that choose Keva's providers from their configuration. The hosts never start.</summary>
public sealed class Providers : IAsyncLifetime
{
    private readonly List<IHost> hosts = [];

    internal KevaTestNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Node = await KevaTestNode.StartAsync();

    public async ValueTask DisposeAsync()
    {
        hosts.ForEach(host => host.Dispose());
        await Node.DisposeAsync();
    }

    /// <summary>Each test has its own service. The slash shows that ids cannot reach into each other's keys.</summary>
    internal static string NewServiceId() => $"{Guid.NewGuid()}/shop";

    internal IServiceProvider Create(string serviceId, string clusterId = "blue", bool isClient = false, HttpMessageHandler? handler = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        string[] sections = isClient ? ["Clustering"] : ["Clustering", "Reminders", "GrainStorage:Default", "GrainStorage:other"];
        builder.Configuration.AddInMemoryCollection(
        [
            new("ConnectionStrings:keva", Node.Address), new("Orleans:ServiceId", serviceId), new("Orleans:ClusterId", clusterId),
            .. sections.Select(section => new KeyValuePair<string, string?>($"Orleans:{section}:ProviderType", "Keva")),
        ]);
        builder.Services.AddKevaClient(client => client.Handler = handler);
        hosts.Add((isClient ? builder.UseOrleansClient() : builder.UseOrleans()).Build());
        return hosts[^1].Services;
    }
}
