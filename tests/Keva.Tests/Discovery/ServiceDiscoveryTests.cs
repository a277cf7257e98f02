using System.Net;
using Keva.Client;
using Keva.ServiceDiscovery;
using Keva.Tests.Client;
using Keva.Tests.Queues;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Yarp.ReverseProxy.Configuration;
using static Keva.Tests.Queues.InProcessNode;

namespace Keva.Tests.Discovery;

public sealed class ServiceDiscoveryTests(InProcessNode shared) : IClassFixture<InProcessNode>
{
    private readonly KevaClient keva = shared.Node.Client;
    private readonly string name = $"s{Guid.NewGuid():N}";

    [Fact]
    public async Task HttpClient_and_YARP_follow_the_instances_of_a_service()
    {
        await using var first = await StartAsync("first", _ => { });
        await WaitForInstancesAsync(1);
        await using var proxy = await StartProxyAsync();
        using var byName = proxy.Services.GetRequiredService<IHttpClientFactory>().CreateClient();
        using var direct = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("first", await byName.GetStringAsync($"http://{name}/"));
        Assert.Equal("first", await direct.GetStringAsync(proxy.Urls.Single()));

        await using var second = await StartAsync("second", _ => { });

        await UntilAsync(async () => await byName.GetStringAsync($"https+http://{name}/") == "second");
        await UntilAsync(async () => await direct.GetStringAsync(proxy.Urls.Single()) == "second");
    }

    [Fact]
    public async Task A_caller_on_another_machine_gets_a_loopback_address_only_from_the_options_of_an_instance()
    {
        await using var local = await StartAsync("local", _ => { });
        await using var behindSidecar = await StartAsync("sidecar", options => options.Addresses.Add("http://127.0.0.1:1"));
        await WaitForInstancesAsync(2);
        var builder = CreateBuilder();
        builder.Services.Configure<KevaClientOptions>(client => client.Runtime = new OtherMachine());
        builder.Services.AddKevaServiceDiscovery(options => options.SessionTime = TimeSpan.FromMinutes(3));
        await using var caller = builder.Build();
        var resolver = caller.Services.GetRequiredService<ServiceEndpointResolver>();

        var found = await resolver.GetEndpointsAsync($"http://{name}", CancellationToken.None);

        Assert.Equal(1, Assert.IsType<UriEndPoint>(Assert.Single(found.Endpoints).EndPoint).Uri.Port);
    }

    [Fact]
    public async Task A_stopping_instance_leaves_before_its_server_stops()
    {
        await using var app = await StartAsync("served", options => options.DrainTime = TimeSpan.FromHours(1));
        await WaitForInstancesAsync(1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var drained = new CancellationTokenSource();

        var stopping = app.StopAsync(drained.Token);

        await WaitForInstancesAsync(0);
        Assert.Equal("served", await http.GetStringAsync(app.Urls.Single()));
        await drained.CancelAsync();
        await stopping;
    }

    [Fact]
    public async Task An_instance_is_registered_unless_it_is_unhealthy_and_comes_back_by_itself()
    {
        var status = HealthStatus.Degraded;
        await using var app = await StartAsync("", options => options.SessionTime = TimeSpan.FromSeconds(2), services => services
            .AddKeyedKevaClient("away", client => client.Addresses = $"http://127.0.0.1:{FreePorts.Next()}")
            .AddHealthChecks().AddKeva(clientName: "away").AddCheck("own", () => new HealthCheckResult(status)));
        await WaitForInstancesAsync(1);

        status = HealthStatus.Unhealthy;
        await WaitForInstancesAsync(0);
        status = HealthStatus.Healthy;
        await WaitForInstancesAsync(1);

        await keva.DeletePrefixAsync($"services/{name}/");
        await WaitForInstancesAsync(1);
    }

    [Fact]
    public async Task A_caller_takes_its_preferred_scheme_and_asks_Keva_only_for_plain_names()
    {
        await keva.SetAsync($"services/{name}/1", "http://10.0.0.7:80,https://10.0.0.7:81");
        await keva.SetAsync("services/example.org/1", "http://10.0.0.8");
        await using var caller = await StartProxyAsync();
        var resolver = caller.Services.GetRequiredService<ServiceEndpointResolver>();

        (string, string)[] cases = [($"https+http://{name}", ":81"), ($"http://{name}", "7/"), ("http://example.org", "org")];
        foreach (var (query, expected) in cases)
        {
            var found = await resolver.GetEndpointsAsync(query, CancellationToken.None);
            Assert.Contains(expected, Assert.Single(found.Endpoints).ToString(), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_port_for_gRPC_gets_only_the_calls_that_name_it()
    {
        var (builder, web, grpc) = (CreateBuilder(), FreePorts.Next(), FreePorts.Next());
        builder.Configuration["Kestrel:Endpoints:Web:Url"] = $"http://127.0.0.1:{web}";
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, grpc, port => port.Protocols = HttpProtocols.Http2));
        builder.Services.AddKevaServiceRegistration(name);
        await using var app = builder.Build();
        await app.StartAsync();
        await WaitForInstancesAsync(1);
        await using var caller = await StartProxyAsync();
        var resolver = caller.Services.GetRequiredService<ServiceEndpointResolver>();

        foreach (var (endpoint, port) in new[] { ("", web), ("_web.", web), ("_http.", web), ("_grpc.", grpc) })
        {
            var found = await resolver.GetEndpointsAsync($"http://{endpoint}{name}", CancellationToken.None);
            Assert.Equal(port, Assert.IsType<UriEndPoint>(Assert.Single(found.Endpoints).EndPoint).Uri.Port);
        }
    }

    [Fact]
    public async Task On_request_a_call_names_the_service_as_the_host_that_TLS_checks()
    {
        await keva.SetAsync($"services/{name}/1", "http://127.0.0.1:1,https://127.0.0.1:2");
        var builder = CreateBuilder();
        builder.Services.AddKevaServiceDiscovery(options =>
        {
            options.SessionTime = TimeSpan.FromMinutes(3);
            options.ShouldApplyHostNameMetadata = endpoint => endpoint.EndPoint is UriEndPoint { Uri.Scheme: "https" };
        });
        builder.Services.AddHttpClient("echo").ConfigurePrimaryHttpMessageHandler(() =>
            new FakeNodeHandler((request, _) => Task.FromResult(FakeNodeHandler.Json(request.Headers.Host ?? "none"))));
        await using var caller = builder.Build();
        using var http = caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient("echo");

        Assert.Equal((name, "none"), (await http.GetStringAsync($"https+http://{name}"), await http.GetStringAsync($"http://{name}")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_retry_resolves_the_name_anew_and_only_once(bool retriesByDefault)
    {
        await keva.SetAsync($"services/{name}/1", $"http://{name}:1/base,http://{name}:2/base");
        var (builder, sent) = (CreateBuilder(), new List<string>());
        builder.Services.AddKevaServiceDiscovery(options => options.SessionTime = TimeSpan.FromMinutes(3));
        builder.Services.ConfigureHttpClientDefaults(all => (retriesByDefault ? AddRetry(all) : all).AddServiceDiscovery());
        var own = builder.Services.AddHttpClient("own").ConfigurePrimaryHttpMessageHandler(() => new FakeNodeHandler((request, _) =>
        {
            sent.Add($"{request.RequestUri!.Port}{request.RequestUri.AbsolutePath}");
            return Task.FromResult(new HttpResponseMessage());
        }));
        _ = retriesByDefault ? own : AddRetry(own);
        await using var caller = builder.Build();

        await caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient("own").GetStringAsync($"http://{name}/list");

        Assert.Equal(["1/base/list", "2/base/list"], sent.Order(StringComparer.Ordinal));

        static IHttpClientBuilder AddRetry(IHttpClientBuilder http) => http.AddHttpMessageHandler(() => new SendsTwice());
    }

    [Theory]
    [InlineData("Orders", "http://10.0.0.7")]
    [InlineData("orders", "http://0.0.0.0:80")]
    [InlineData("orders", "10.0.0.7:80")]
    public void An_invalid_name_or_address_is_refused_at_once(string service, string address) => Assert.Throws<ArgumentException>(
        () => new ServiceCollection().AddKevaServiceRegistration(service, options => options.Addresses.Add(address)));

    private Task WaitForInstancesAsync(int count) =>
        UntilAsync(async () => await keva.ListAsync($"services/{name}/").CountAsync() == count);

    private WebApplicationBuilder CreateBuilder()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddKevaClient(shared.Node.Address);
        return builder;
    }

    private async Task<WebApplication> StartAsync(
        string answer, Action<KevaRegistrationOptions> configure, Action<IServiceCollection>? more = null)
    {
        var builder = CreateBuilder();
        more?.Invoke(builder.Services);
        builder.Services.AddKevaServiceRegistration(name, configure);
        var app = builder.Build();
        app.MapGet("/", () => answer);
        await app.StartAsync();
        return app;
    }

    private async Task<WebApplication> StartProxyAsync()
    {
        var builder = CreateBuilder();

        // Aspire's service defaults make this call first.
        builder.Services.AddServiceDiscovery().AddKevaServiceDiscovery(options => options.SessionTime = TimeSpan.FromMinutes(3));
        builder.Services.ConfigureHttpClientDefaults(http => http.UseSocketsHttpHandler((handler, _) => handler.UseProxy = false));
        var destinations = new Dictionary<string, DestinationConfig> { ["all"] = new() { Address = $"http://{name}" } };
        builder.Services.AddReverseProxy()
            .LoadFromMemory(
                [new() { RouteId = "all", ClusterId = name, Match = new() { Path = "/" } }],
                [new() { ClusterId = name, Destinations = destinations }])
            .AddServiceDiscoveryDestinationResolver();
        var app = builder.Build();
        app.MapReverseProxy();
        await app.StartAsync();
        return app;
    }

    private sealed class OtherMachine() : ClientRuntime(TimeProvider.System)
    {
        public override string MachineName => "another-machine";
    }

    private sealed class SendsTwice : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            (await base.SendAsync(request, cancellationToken)).Dispose();
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
