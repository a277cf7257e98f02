using Keva.Node.Configuration;
using Keva.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Tests.Node.Http.OpenApi;

/// <summary>A real node that serves all routes and forms a single-node cluster.</summary>
public sealed class SingleNode : IAsyncLifetime
{
    public const string Name = "alone";

    private readonly DirectoryInfo directory = System.IO.Directory.CreateTempSubdirectory("keva-alone-");

    private IHost host = null!;

    internal string Directory => directory.FullName;

    internal KevaNode Node { get; private set; } = null!;

    internal HttpClient Client { get; } =
        new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false }) { Timeout = TimeSpan.FromSeconds(20) };

    public async ValueTask InitializeAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddKeva(new StartOptions
        {
            NodeIdentity = Name,
            NewCluster = true,
            WorkingDirectory = directory.FullName,
            KevaAddress = $"127.0.0.1:{FreePorts.Next()}",
            UserAddress = $"127.0.0.1:{FreePorts.Next()}",
        });
        host = builder.Build();
        await host.StartAsync();
        Node = host.Services.GetRequiredService<KevaNode>();
        Client.BaseAddress = Node.Addresses[0];
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (!Node.Store.View.IsReady)
        {
            deadline.Token.ThrowIfCancellationRequested();
            await Task.Yield();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await host.StopAsync();
        host.Dispose();
        directory.Delete(recursive: true);
    }
}
