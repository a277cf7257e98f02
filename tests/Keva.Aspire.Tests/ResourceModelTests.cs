using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Aspire.Tests;

/// <summary>What <c>AddKeva</c> adds to an app host. These tests start no process.</summary>
public sealed class ResourceModelTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-aspire-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_cluster_is_three_nodes_that_share_a_configuration_file()
    {
        var builder = CreateBuilder();

        var cluster = builder.AddKeva("store", port: 4800).Resource;

        var nodes = builder.Resources.OfType<ExecutableResource>().ToArray();
        Assert.Equal(["store", "store-2", "store-3"], nodes.Select(node => node.Name), StringComparer.Ordinal);
        var place = Path.Combine(directory.FullName, "obj", "keva", "store");
        Assert.All(nodes, node => Assert.Equal(("keva", place), (node.Command, node.WorkingDirectory)));
        Assert.All(nodes, node => Assert.Single(node.Annotations.OfType<HealthCheckAnnotation>()));
        Assert.All(nodes[1..], node => Assert.Same(cluster, node.Annotations.OfType<ResourceRelationshipAnnotation>().Single().Resource));
        Assert.Equal(
            "start --config-file keva.toml --node-identity host2 --working-directory host2 --new-cluster",
            await ArgumentsOfAsync(nodes[1]));
        Assert.EndsWith(
            "[[node]]\nidentity = 'host3'\naddress = '127.0.0.1'\nkeva_port = 4702\nuser_port = 4802\n",
            await File.ReadAllTextAsync(Path.Combine(place, "keva.toml")),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_connection_string_has_the_addresses_of_all_nodes()
    {
        var builder = CreateBuilder();
        var cluster = builder.AddKeva("keva", nodes: 2, port: 4800).Resource;

        // Aspire does this when it starts the nodes.
        foreach (var endpoint in builder.Resources.SelectMany(node => node.Annotations.OfType<EndpointAnnotation>()))
        {
            Assert.False(endpoint.IsProxied);
            endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", endpoint.Port!.Value);
        }

        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        Assert.Equal("http://localhost:4800,http://localhost:4801", await cluster.ConnectionStringExpression.GetValueAsync(deadline.Token));
    }

    [Fact]
    public async Task Nodes_send_telemetry_to_the_OTLP_HTTP_endpoint_of_the_dashboard()
    {
        var builder = CreateBuilder("--ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL=http://localhost:18890");

        var node = builder.AddKeva("keva", nodes: 1).Resource;

        Assert.EndsWith(" --set telemetry.otlp-endpoint=http://localhost:18890", await ArgumentsOfAsync(node), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Variables_and_arguments_of_the_cluster_reach_every_node_once()
    {
        var builder = CreateBuilder();
        builder.AddKeva("keva", port: 4800).WithEnvironment("KEVA__SECURITY__TOKENS", "on").WithArgs("--hocon", "local");

        await using var app = await BeginAsync(builder);

        foreach (var node in builder.Resources.OfType<ExecutableResource>())
        {
            var variables = new EnvironmentCallbackContext(builder.ExecutionContext, node);
            foreach (var annotation in node.Annotations.OfType<EnvironmentCallbackAnnotation>())
            {
                await annotation.Callback(variables);
            }

            Assert.Equal("on", variables.EnvironmentVariables["KEVA__SECURITY__TOKENS"]);
            Assert.Matches(
                @"^start --config-file \S+ --node-identity \w+ --working-directory \w+ --new-cluster --hocon local$",
                await ArgumentsOfAsync(node));
        }
    }

    [Theory]
    [InlineData("keva")]
    [InlineData("keva-2")]
    [InlineData("keva-3")]
    public async Task An_application_starts_as_soon_as_any_node_serves(string serving)
    {
        var builder = CreateBuilder();
        var shop = builder.AddExecutable("shop", "shop", ".").WaitFor(builder.AddKeva("keva", port: 4800)).Resource;
        await using var app = await BeginAsync(builder);
        var node = builder.Resources.Single(resource => resource.Name == serving);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));

        var start = builder.Eventing.PublishAsync(new BeforeResourceStartedEvent(shop, app.Services), deadline.Token);
        await app.ResourceNotifications.WaitForResourceAsync("shop", KnownResourceStates.Waiting, deadline.Token);
        Assert.False(start.IsCompleted);

        // A running resource without health checks counts as healthy.
        node.Annotations.Remove(node.Annotations.OfType<HealthCheckAnnotation>().Single());
        await app.ResourceNotifications.PublishUpdateAsync(node, state => state with { State = KnownResourceStates.Running });
        await start;
    }

    [Fact]
    public async Task Concurrent_app_hosts_share_no_port_or_directory_and_a_freed_directory_is_reused()
    {
        var (first, second, third) = (CreateBuilder(), CreateBuilder(), CreateBuilder());
        var (one, other) = (first.AddKeva("keva").Resource, second.AddKeva("keva").Resource);

        Assert.NotEqual(one.WorkingDirectory, other.WorkingDirectory);
        Assert.Empty(PortsOf(first).Intersect(PortsOf(second)));

        await (await BeginAsync(first)).DisposeAsync();
        Assert.Equal(one.WorkingDirectory, third.AddKeva("keva").Resource.WorkingDirectory);

        static IEnumerable<int?> PortsOf(IDistributedApplicationBuilder host) =>
            host.Resources.SelectMany(node => node.Annotations.OfType<EndpointAnnotation>()).Select(endpoint => endpoint.Port);
    }

    [Fact]
    public void Publishing_the_app_host_writes_no_configuration_file()
    {
        CreateBuilder("--operation", "publish", "--publisher", "manifest").AddKeva("keva");

        Assert.Empty(directory.GetFiles("keva.toml", SearchOption.AllDirectories));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_silo_gets_the_provider_type_and_the_name_of_the_connection_string(bool isLocal)
    {
        var builder = CreateBuilder("--operation", "publish", "--publisher", "manifest");
        var keva = isLocal ? builder.AddKeva("keva") : builder.AddConnectionString("keva").WithOrleansProviderType("Keva");
        var orleans = builder.AddOrleans("shop").WithClustering(keva).WithGrainStorage("Default", keva).WithReminders(keva);
        var silo = builder.AddExecutable("silo", "silo", ".").WithReference(orleans).Resource;

        var context = new EnvironmentCallbackContext(builder.ExecutionContext, silo);
        foreach (var annotation in silo.Annotations.OfType<EnvironmentCallbackAnnotation>().ToArray())
        {
            await annotation.Callback(context);
        }

        var variables = context.EnvironmentVariables;
        Assert.Contains("ConnectionStrings__keva", variables.Keys, StringComparer.Ordinal);
        Assert.All(
            ["Orleans__Clustering", "Orleans__GrainStorage__Default", "Orleans__Reminders"],
            section => Assert.Equal(("Keva", "keva"), (variables[$"{section}__ProviderType"], variables[$"{section}__ServiceKey"])));
    }

    [Fact]
    public void A_cluster_has_at_least_one_node() =>
        Assert.Throws<ArgumentOutOfRangeException>(() => CreateBuilder().AddKeva("keva", nodes: 0));

    /// <summary>Does what Aspire does before it starts the first process.</summary>
    private static async Task<DistributedApplication> BeginAsync(IDistributedApplicationBuilder builder)
    {
        // Aspire checks that these paths are set. No test runs the programs.
        builder.Configuration["DcpPublisher:CliPath"] = builder.Configuration["DcpPublisher:DashboardPath"] = "none";
        var app = builder.Build();
        var model = app.Services.GetRequiredService<DistributedApplicationModel>();
        await builder.Eventing.PublishAsync(new BeforeStartEvent(app.Services, model));
        return app;
    }

    private static async Task<string> ArgumentsOfAsync(IResource node)
    {
        var context = new CommandLineArgsCallbackContext([]);
        foreach (var annotation in node.Annotations.OfType<CommandLineArgsCallbackAnnotation>())
        {
            await annotation.Callback(context);
        }

        return string.Join(' ', context.Args);
    }

    private IDistributedApplicationBuilder CreateBuilder(params string[] arguments) => DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { Args = arguments, ProjectDirectory = directory.FullName, DisableDashboard = true });
}
