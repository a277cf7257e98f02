using Keva.Client;
using Keva.Client.Requests;
using Keva.Tests.Node.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Keva.Tests.Client;

/// <summary>The client in an application's dependency injection container.</summary>
public sealed class ClientServicesTests
{
    private const string Nobody = "http://127.0.0.1:1";

    [Fact]
    public async Task Each_cluster_has_a_client_of_its_own_with_its_own_settings()
    {
        await using var first = await TestGateway.StartAsync();
        await using var second = await TestGateway.StartAsync();
        var builder = CreateBuilder(
            ("ConnectionStrings:keva", first.Server.Addresses[0].ToString()),
            ("ConnectionStrings:orders", second.Server.Addresses[0].ToString()),
            ("Keva:Timeout", "00:00:20"));
        builder.Services.AddKevaClient();
        builder.Services.AddKeyedKevaClient("orders");
        builder.Services.AddKevaCache(options => (options.ClientName, options.Timeout) = ("orders", TimeSpan.FromSeconds(30)));
        using var host = builder.Build();

        var services = host.Services;
        await services.GetRequiredService<IKevaClient>().SetAsync("a", "1");
        await services.GetRequiredKeyedService<IKevaClient>("orders").SetAsync("b", "2");
        await services.GetRequiredService<Microsoft.Extensions.Caching.Distributed.IDistributedCache>().SetAsync("c", [3], new());

        Assert.NotNull(first.Service["a"]);
        Assert.NotNull(second.Service["b"]);
        Assert.NotNull(second.Service["cache/c"]);
        Assert.Same(services.GetRequiredService<KevaClient>(), services.GetRequiredService<IKevaClient>());
        Assert.Equal(TimeSpan.FromSeconds(20), services.GetRequiredService<IOptions<KevaClientOptions>>().Value.Timeout);
    }

    [Theory]
    [InlineData("ConnectionStrings:keva", "localhost", "'localhost' is not the address of a node")]
    [InlineData("Keva:Timeout", "5", "Five seconds are 00:00:05")]
    [InlineData("Keva:Timeout", "00:00:00", "options.Timeout")]
    [InlineData("Keva:DiscoverMembers", "no", "true or false")]
    [InlineData("Keva:Token", "two words", "A token must be a single word")]
    [InlineData("Keva:AuthorityFile", "/none/ca.pem", "/none/ca.pem")]
    public async Task The_host_fails_to_start_and_explains_why_if_a_client_setting_is_invalid(string name, string value, string sentence)
    {
        var builder = CreateBuilder((name, value));
        builder.Services.AddKevaClient();
        using var host = builder.Build();

        Assert.Contains(
            sentence, (await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, "ConnectionStrings:keva")]
    [InlineData(null, "Keva:Addresses")]
    [InlineData(null, "Keva:Addresses:0")]
    [InlineData("orders", "ConnectionStrings:orders")]
    [InlineData("orders", "Keva:orders:Addresses")]
    [InlineData("orders", "Keva:orders:Addresses:0")]
    public void A_client_reads_its_configuration_section_and_logs_unknown_settings(string? name, string addresses)
    {
        var (log, section) = (new RecordingLogger(), name is null ? "Keva" : $"Keva:{name}");
        var builder = CreateBuilder(
            (addresses, "http://a:3800"), ($"{section}:Token", "t"), ($"{section}:AuthorityFile", ""), ($"{section}:Tokn", "secret"));
        builder.Logging.AddProvider(log);
        _ = name is null ? builder.Services.AddKevaClient() : builder.Services.AddKeyedKevaClient(name);
        using var host = builder.Build();

        _ = host.Services.GetRequiredKeyedService<KevaClient>(name);

        var settings = ClientSettings.Resolve(host.Services.GetRequiredService<IOptionsMonitor<KevaClientOptions>>().Get(name));
        Assert.Equal((new Uri("http://a:3800"), "t"), (Assert.Single(settings.Nodes), settings.Token));
        Assert.Contains($"ignores {section}:Tokn.", Assert.Single(log.Lines).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_keyed_client_without_addresses_stops_the_application()
    {
        var builder = CreateBuilder(("ConnectionStrings:keva", "http://a:3800"), ("ConnectionStrings:ordres", "http://b:3800"));
        builder.Services.AddKeyedKevaClient("orders");
        using var host = builder.Build();

        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("connection string 'orders'", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AddKevaCache_registers_a_client_and_refuses_an_unknown_client_name()
    {
        await using var gateway = await TestGateway.StartAsync();
        var builder = CreateBuilder(("ConnectionStrings:keva", gateway.Server.Addresses[0].ToString()), ("Keva:Token", ""));
        builder.Services.AddKevaCache(options => options.Timeout = TimeSpan.FromSeconds(30));
        using var host = builder.Build();
        await host.Services.GetRequiredService<Microsoft.Extensions.Caching.Distributed.IDistributedCache>().SetAsync("c", [3], new());
        Assert.NotNull(gateway.Service["cache/c"]);

        builder = CreateBuilder();
        builder.Services.AddKevaCache(options => options.ClientName = "none");
        using var other = builder.Build();
        await Assert.ThrowsAsync<OptionsValidationException>(() => other.StartAsync());
    }

    [Fact]
    public void A_second_AddKevaClient_keeps_the_addresses_or_warns_if_it_gives_different_ones()
    {
        var log = new RecordingLogger();
        var builder = CreateBuilder(("ConnectionStrings:keva", "http://c:3800"));
        builder.Logging.AddProvider(log);
        builder.Services.AddKevaClient("http://a:3800");
        builder.Services.AddKevaClient();
        using (var host = builder.Build())
        {
            Assert.Single(host.Services.GetServices<KevaClient>());
            Assert.Equal("http://a:3800", host.Services.GetRequiredService<IOptions<KevaClientOptions>>().Value.Addresses);
            Assert.Empty(log.Lines);
        }

        builder = CreateBuilder();
        builder.Logging.AddProvider(log);
        builder.Services.AddKevaClient("http://a:3800").AddKevaClient("http://b:3800");
        using var other = builder.Build();
        _ = other.Services.GetRequiredService<KevaClient>();
        Assert.Contains("AddKeyedKevaClient", Assert.Single(log.Lines).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("orders")]
    public void Registering_other_addresses_discards_the_options_of_the_previous_cluster(string? name)
    {
        var builder = CreateBuilder((name is null ? "Keva:Timeout" : $"Keva:{name}:Timeout", "00:00:20"));
        Add(options => (options.Addresses, options.Token) = ("http://a:3800", "for-a"));
        Add(options => options.Timeout = TimeSpan.FromSeconds(1));
        AssertOptions("http://a:3800", "for-a", 1);

        Add(options => options.Addresses = "http://b:3800");
        AssertOptions("http://b:3800", null, 20);

        Add(options => options.Token = "for-b");
        Add(options => options.Addresses = "http://b:3800");
        AssertOptions("http://b:3800", "for-b", 20);

        void Add(Action<KevaClientOptions> configure) =>
            _ = name is null ? builder.Services.AddKevaClient(configure) : builder.Services.AddKeyedKevaClient(name, configure);

        void AssertOptions(string addresses, string? token, int seconds)
        {
            using var services = builder.Services.BuildServiceProvider();
            var options = services.GetRequiredService<IOptionsMonitor<KevaClientOptions>>().Get(name);
            Assert.Equal((addresses, token, TimeSpan.FromSeconds(seconds)), (options.Addresses, options.Token, options.Timeout));
        }
    }

    [Fact]
    public async Task A_lost_node_is_logged_once_however_many_requests_notice_it()
    {
        await using var gateway = await TestGateway.StartAsync();
        var log = new RecordingLogger();
        using var loggers = LoggerFactory.Create(builder => builder.AddProvider(log));
        await using var keva = new KevaClient(
            new KevaClientOptions { Addresses = $"{Nobody},{gateway.Server.Addresses[0]}", LoggerFactory = loggers });

        await Task.WhenAll(Enumerable.Range(0, 50).Select(number => keva.SetAsync($"{number}", "secret")));

        var line = Assert.Single(log.Lines);
        Assert.Contains($"The node at {Nobody}/ does not serve", line.Text, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", line.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_health_check_reports_a_serving_node_as_healthy_and_explains_a_failure()
    {
        await using var gateway = await TestGateway.StartAsync();
        var builder = CreateBuilder(("ConnectionStrings:keva", gateway.Server.Addresses[0].ToString()));
        builder.Services.AddKevaClient();
        builder.Services.AddKeyedKevaClient("nobody", options => options.Addresses = Nobody);
        builder.Services.AddHealthChecks()
            .AddKeva(timeout: TimeSpan.FromSeconds(30))
            .AddKeva("cache", HealthStatus.Degraded, timeout: TimeSpan.FromSeconds(3), clientName: "nobody");
        using var host = builder.Build();

        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

        Assert.Equal((HealthStatus.Healthy, HealthStatus.Degraded), (report.Entries["keva"].Status, report.Entries["cache"].Status));
        Assert.Contains("Connection refused", report.Entries["cache"].Description, StringComparison.Ordinal);
    }

    private static HostApplicationBuilder CreateBuilder(params (string Name, string Value)[] settings)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create(setting.Name, (string?)setting.Value)));
        return builder;
    }
}
