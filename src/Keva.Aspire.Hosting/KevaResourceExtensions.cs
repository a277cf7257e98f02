using System.Globalization;
using System.Text;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Aspire.Hosting;

/// <summary>Adds Keva to an app host.</summary>
public static class KevaResourceExtensions
{
    private const string OtlpSetting = "ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL";

    /// <summary>
    /// Adds a Keva cluster that runs on this machine as long as the app host runs. Applications that reference this resource connect to the
    /// cluster with <c>AddKevaClient()</c>. The data is stored under <c>obj/keva</c> in the directory of the app host.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the resource, and of the connection string in the applications.</param>
    /// <param name="nodes">How many nodes the cluster has. With three nodes, the cluster keeps working if you stop one.</param>
    /// <param name="port">
    /// The first node's port for clients. The other nodes use the port numbers that follow it. If the default ports are
    /// in use, the cluster takes free ones.
    /// </param>
    /// <param name="command">The <c>keva</c> program, which <c>dotnet tool install --global keva</c> installs.</param>
    public static IResourceBuilder<KevaResource> AddKeva(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int nodes = 3, int port = 3800, string command = "keva")
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var directory = Path.Combine(builder.AppHostDirectory, "obj", "keva", name);
        if (builder.ExecutionContext.IsRunMode)
        {
            // The container disposes of the reservation when the app host ends, provided that somebody has resolved it.
            var reservation = new ClusterReservation(directory, port, nodes);
            builder.Services.AddKeyedSingleton(name, (_, _) => reservation);
            directory = reservation.Directory;
            port = reservation.Port;
            Directory.CreateDirectory(directory);
            File.WriteAllText(Path.Combine(directory, "keva.toml"), ConfigurationOf(nodes, port));
        }

        var cluster = builder.AddResource(new KevaResource(name, command, directory));
        AddNode(cluster, cluster.Resource, number: 1, port);
        for (var number = 2; number <= nodes; number++)
        {
            var node = builder.AddResource(
                new ExecutableResource(string.Create(CultureInfo.InvariantCulture, $"{name}-{number}"), command, directory));
            AddNode(node, cluster.Resource, number, port + number - 1);
            node.WithParentRelationship(cluster.Resource);
        }

        var whole = new ClusterAnnotations(cluster.Resource);
        builder.Eventing.Subscribe<BeforeStartEvent>((starting, _) =>
        {
            starting.Services.GetKeyedService<ClusterReservation>(name);
            whole.Apply(starting.Model, builder.Eventing);
            return Task.CompletedTask;
        });
        return cluster;
    }

    private static void AddNode<T>(IResourceBuilder<T> node, KevaResource cluster, int number, int port)
        where T : ExecutableResource
    {
        cluster.Add(node.Resource);
        node.WithArgs("start", "--config-file", "keva.toml", "--node-identity", NameOf(number), "--working-directory", NameOf(number))
            .WithArgs("--new-cluster")
            .WithHttpEndpoint(port: port, targetPort: port, name: KevaResource.EndpointName, isProxied: false)
            .WithEndpoint(KevaResource.EndpointName, endpoint => endpoint.TargetHost = "127.0.0.1")
            .WithHttpHealthCheck("/health/ready", endpointName: KevaResource.EndpointName)
            .ExcludeFromManifest();

        // Nodes send telemetry over HTTP, for which Aspire's dashboard has a separate address.
        if (node.ApplicationBuilder.Configuration[OtlpSetting] is { Length: > 0 } dashboard)
        {
            node.WithOtlpExporter(OtlpProtocol.HttpProtobuf).WithArgs("--set", "telemetry.otlp-endpoint=" + dashboard);
        }
    }

    private static string ConfigurationOf(int nodes, int port)
    {
        var configuration = new StringBuilder("# Written by Aspire's app host at every start.\n");
        for (var number = 1; number <= nodes; number++)
        {
            var userPort = port + number - 1;
            configuration.Append(
                CultureInfo.InvariantCulture,
                $"\n[[node]]\nidentity = '{NameOf(number)}'\naddress = '127.0.0.1'\n"
                + $"keva_port = {userPort - ClusterReservation.PortStride}\nuser_port = {userPort}\n");
        }

        return configuration.ToString();
    }

    private static string NameOf(int number) => string.Create(CultureInfo.InvariantCulture, $"host{number}");
}
