using System.Collections.Concurrent;
using Keva.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Messaging;

namespace Keva.Orleans.Tests;

/// <summary>Which nodes a provider's section of the configuration chooses, and which token these nodes get.</summary>
public sealed class ConnectionTests(Providers providers) : IClassFixture<Providers>, IDisposable
{
    private readonly Recorder recorder = new(new Uri(providers.Node.Address));

    public void Dispose() => recorder.Dispose();

    [Theory]
    [InlineData("ServiceKey=keva", "usual", "usual-token")]
    [InlineData("ServiceKey=grains", "grains", "grains-token")]
    [InlineData("ConnectionName=grains", "grains", "grains-token")]
    [InlineData("ConnectionName=alias", "usual", "usual-token")]
    [InlineData("ConnectionString=http://usual.test", "usual", "usual-token")]
    [InlineData("ConnectionString=http://own.test ConnectionName=grains", "own", null)]
    [InlineData("ConnectionString=http://usual.test Token=own-token", "usual", "own-token")]
    [InlineData("ConnectionString=http://own.test ServiceKey=grains", "grains", "grains-token")]
    public async Task Silos_and_clients_use_the_connection_that_their_section_names(string settings, string node, string? token)
    {
        using var silo = CreateBuilder(settings, "Clustering", "Reminders").UseOrleans().Build();
        using var client = CreateBuilder(settings, "Clustering").UseOrleansClient().Build();

        await silo.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);
        await silo.Services.GetRequiredService<IReminderTable>().ReadRows(0, 1);
        await client.Services.GetRequiredService<IGatewayListProvider>().GetGateways();

        Assert.Equal(($"{node}.test", token), Assert.Single(recorder.Seen.Distinct()));
    }

    [Theory]
    [InlineData("keva")]
    [InlineData("grains")]
    public async Task A_keyed_client_of_the_application_has_precedence(string name)
    {
        var builder = CreateBuilder($"ServiceKey={name}", "Clustering").UseOrleansClient();
        builder.Services.AddKeyedKevaClient(name, client => client.Addresses = "http://keyed.test");
        using var host = builder.Build();

        await host.Services.GetRequiredService<IGatewayListProvider>().GetGateways();

        Assert.Equal("keyed.test", Assert.Single(recorder.Seen.Distinct()).Host);
    }

    [Fact]
    public void An_unknown_connection_is_an_error_that_names_it()
    {
        using var host = CreateBuilder("ConnectionName=misspelt", "Clustering").UseOrleansClient().Build();

        var error = Assert.Throws<OptionsValidationException>(host.Services.GetRequiredService<IGatewayListProvider>);

        Assert.Contains("misspelt", error.Message, StringComparison.Ordinal);
    }

    private HostApplicationBuilder CreateBuilder(string settings, params string[] sections)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddCommandLine(
        [
            "ConnectionStrings:keva=http://usual.test", "Keva:Token=usual-token", "ConnectionStrings:alias=http://usual.test",
            "ConnectionStrings:grains=http://grains.test", "Keva:grains:Token=grains-token",
            .. from section in sections from setting in $"ProviderType=Keva {settings}".Split(' ') select $"Orleans:{section}:{setting}",
        ]);
        builder.Services.PostConfigureAll<KevaClientOptions>(client => (client.Handler, client.DiscoverMembers) = (recorder, false));
        return builder;
    }

    /// <summary>Notes where the requests for keys should go, and sends all requests to the test's node.</summary>
    private sealed class Recorder(Uri node) : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        public ConcurrentQueue<(string Host, string? Token)> Seen { get; } = new();

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (request.RequestUri!.AbsolutePath.StartsWith("/v1/storage/", StringComparison.Ordinal))
            {
                Seen.Enqueue((request.RequestUri.Host, request.Headers.Authorization?.Parameter));
            }

            request.RequestUri = new Uri(node, request.RequestUri.PathAndQuery);
            request.Headers.Authorization = null;
            return base.SendAsync(request, cancellationToken);
        }
    }
}
