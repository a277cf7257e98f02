using System.Collections.Concurrent;
using Keva.Client;
using Keva.Extensions;
using Keva.Extensions.Configuration;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Tests.Extensions;

/// <summary>Which cluster an application's settings come from, if its code names nodes only for the client.</summary>
public sealed class SettingsNodesTests : IAsyncLifetime
{
    private readonly HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
    private readonly ConcurrentQueue<string> warnings = new();
    private TestGateway local = null!;
    private TestGateway remote = null!;

    private string LocalUrl => local.Server.Addresses[0].ToString();

    private string RemoteUrl => remote.Server.Addresses[0].ToString();

    public async ValueTask InitializeAsync()
    {
        local = await TestGateway.StartAsync();
        remote = await TestGateway.StartAsync();
        await local.SendAsync("PUT", "/v1/storage/key/app/From", body: "local");
        await remote.SendAsync("PUT", "/v1/storage/key/app/From", body: "remote");
    }

    public async ValueTask DisposeAsync()
    {
        builder.Configuration.Dispose();
        await local.DisposeAsync();
        await remote.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_application_does_not_start_with_settings_from_the_default_address_and_a_client_of_other_nodes(bool isOptional)
    {
        using var defaultAddress = new Redirection(local.Port);
        AddSettings(new KevaConfigurationSource("app/") { Optional = isOptional }, new KevaClientOptions { Handler = defaultAddress });

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(RemoteUrl));

        Assert.Contains($"come from http://127.0.0.1:3800, but the client uses {RemoteUrl}", error.Message, StringComparison.Ordinal);
        Assert.Contains("ConnectionStrings:keva", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Required_settings_say_where_to_name_the_nodes_if_nobody_answers_at_the_default_address()
    {
        using var defaultAddress = new Redirection(FreePorts.Next());
        var source = new KevaConfigurationSource("app/") { LoadTimeout = TimeSpan.FromMilliseconds(100) };

        var error = Assert.Throws<InvalidOperationException>(() => AddSettings(source, new KevaClientOptions { Handler = defaultAddress }));

        Assert.Contains("ConnectionStrings:keva", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://127.0.0.1:3800")]
    [InlineData("http://127.0.0.1:3801,http://localhost:3800/")]
    public async Task Settings_stay_without_a_warning_if_the_client_has_their_node(string addresses)
    {
        using var defaultAddress = new Redirection(local.Port);
        AddSettings(new KevaConfigurationSource("app/"), new KevaClientOptions { Handler = defaultAddress });

        using var host = await StartAsync(addresses);

        Assert.Equal("local", builder.Configuration["From"]);
        Assert.Empty(warnings);
    }

    [Fact]
    public async Task An_application_does_not_start_if_its_connection_string_and_its_client_name_different_nodes()
    {
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:keva", LocalUrl)]);
        builder.Configuration.AddKeva("app/");

        await Assert.ThrowsAsync<InvalidOperationException>(() => StartAsync(RemoteUrl));
    }

    [Fact]
    public async Task Settings_keep_the_nodes_that_the_code_has_chosen_for_them()
    {
        builder.Configuration.AddKeva("app/", LocalUrl);

        using var host = await StartAsync(RemoteUrl);

        Assert.Equal("local", builder.Configuration["From"]);
    }

    private void AddSettings(KevaConfigurationSource source, KevaClientOptions nodes)
    {
        source.OnWarning = warnings.Enqueue;
        ((IConfigurationBuilder)builder.Configuration).Add(new SourceWithNodes(source, nodes));
    }

    private async Task<IHost> StartAsync(string addresses)
    {
        builder.Services.AddKevaClient(addresses);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class SourceWithNodes(KevaConfigurationSource source, KevaClientOptions nodes) : IConfigurationSource
    {
        public IConfigurationProvider Build(IConfigurationBuilder builder) => new KevaConfigurationProvider(source, nodes);
    }

    /// <summary>Stands in for the default address, at which a developer's own node may listen.</summary>
    private sealed class Redirection(int port) : DelegatingHandler(new SocketsHttpHandler())
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            request.RequestUri = new Uri($"http://127.0.0.1:{port}{request.RequestUri!.PathAndQuery}");
            return base.SendAsync(request, cancellationToken);
        }
    }
}
