using System.Net;
using System.Net.Sockets;
using Grpc.AspNetCore.Server.Model;
using Keva.Etcd.Calls;
using Keva.Node.Hosting;
using Keva.Node.Http.Connections;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Keva.Etcd.Transport;

/// <summary>The port for etcd's clients: a second Kestrel server, which reads no configuration of its own.</summary>
internal sealed class EtcdServer(FrontSetup node) : IFront
{
    // Each watch stream of a client occupies one of these for as long as it lasts.
    private const int MaxCallsPerConnection = 4096;

    // Kestrel's defaults are up to a megabyte for each connection. Thousands of connections would exceed a small node's memory.
    private const int BufferBytes = 16 * 1024;
    private const int MinWindowBytes = 128 * 1024;
    private const int MaxWindowBytes = 1024 * 1024;

    private readonly ILogger logger = node.Loggers.CreateLogger("Keva.Etcd");
    private readonly AnswerBudget budget = new(node.Http.UnreadAnswerBytes ?? node.Http.Settings.MaxQueuedBytes);
    private readonly CancellationTokenSource stopping = new();

    // Kestrel must not be stopped while it is starting.
    private readonly SemaphoreSlim startOrEnd = new(1);
    private WebApplication? application;

    public async Task StartAsync(CancellationToken cancellation)
    {
        var (host, port) = node.Settings.EtcdEndpoint!;
        await startOrEnd.WaitAsync(cancellation);
        try
        {
            ObjectDisposedException.ThrowIf(stopping.IsCancellationRequested, this);
            var admission = new Admission(node);
            application = Build(new CallPipeline(node, admission, budget, logger, stopping.Token));
            await EndPoints.AddAsync(
                application.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value,
                node.Http with { Host = node.Http.Settings.ListenEverywhere ? node.Http.Host : host, Port = port },
                cancellation);
            await application.StartAsync(cancellation);
            EtcdLog.Listening(logger, node.Settings.EtcdUrl);
            _ = admission.OpenAsync(reason => EtcdLog.NotOpen(logger, reason), stopping.Token);
        }
        catch (Exception exception) when (exception is SocketException or IOException)
        {
            throw new IOException($"the node cannot listen for etcd's clients on {host} port {port}: {exception.Message}", exception);
        }
        finally
        {
            startOrEnd.Release();
        }
    }

    public async Task StopAsync(CancellationToken cancellation)
    {
        await stopping.CancelAsync();
        await startOrEnd.WaitAsync(CancellationToken.None);
        try
        {
            await (application?.StopAsync(cancellation) ?? Task.CompletedTask);
        }
        catch (OperationCanceledException)
        {
            // Kestrel has closed the remaining connections.
        }
        finally
        {
            startOrEnd.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(new CancellationToken(canceled: true));
        await (Interlocked.Exchange(ref application, null)?.DisposeAsync() ?? ValueTask.CompletedTask);
        budget.Dispose();
    }

    private WebApplication Build(CallPipeline pipeline)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        builder.Services
            .RemoveAll<IConnectionListenerFactory>()
            .AddSingleton<IConnectionListenerFactory>(_ => new Listeners(node.Connections))
            .AddSingleton<IHostLifetime, NodeLifetime>()
            .AddSingleton<StreamCalls>()
            .AddSingleton<IServiceMethodProvider<StreamCalls>, Streams>()
            .AddGrpc(options => options.MaxReceiveMessageSize = pipeline.MaxStreamedBytes);
        builder.Services.PostConfigure<Grpc.AspNetCore.Server.GrpcServiceOptions>(
            options => options.CompressionProviders = [new Gzip(pipeline.MaxStreamedBytes)]);
        var built = builder.Build();
        built.Use(pipeline.ServeAsync);

        // Only streams need routing. By default, it would run first, for every call.
        built.UseRouting();
        built.MapGrpcService<StreamCalls>();
        return built;
    }

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.AllowAlternateSchemes = true;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MaxRequestHeadersTotalSize = BufferBytes;
        kestrel.Limits.MaxResponseBufferSize = BufferBytes;
        kestrel.Limits.Http2.MaxStreamsPerConnection = MaxCallsPerConnection;

        // A client waits for a round trip after each window, so large values need a wide one.
        var window = (int)Math.Clamp(node.Http.ConnectionInputBytes, MinWindowBytes, MaxWindowBytes);
        kestrel.Limits.Http2.InitialConnectionWindowSize = window;
        kestrel.Limits.Http2.InitialStreamWindowSize = window / 2;

        // Without pings, the watches of a client whose machine has died would stay for ever.
        kestrel.Limits.Http2.KeepAlivePingDelay = TimeSpan.FromMinutes(2);
        kestrel.ConfigureEndpointDefaults(endPoint =>
        {
            endPoint.Protocols = HttpProtocols.Http1AndHttp2;
            if (node.Http.Certificates is { } certificates)
            {
                endPoint.Use(EtcdTls.Create(node, certificates).Wrap);
            }

            endPoint.Use(ProtocolDetector.Middleware);
        });
    }

    private sealed class Streams : IServiceMethodProvider<StreamCalls>
    {
        public void OnServiceMethodDiscovery(ServiceMethodProviderContext<StreamCalls> context)
        {
            foreach (var method in MethodTable.All)
            {
                method.AddTo(context);
            }
        }
    }

    private sealed class Listeners(UserConnections connections) : IConnectionListenerFactory, IDisposable
    {
        private readonly SocketConnectionContextFactory contexts = new(
            new SocketConnectionFactoryOptions { MaxReadBufferSize = 2 * BufferBytes, MaxWriteBufferSize = 2 * BufferBytes },
            NullLogger.Instance);

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
            connections.BindAsync(endpoint, contexts);

        public void Dispose() => contexts.Dispose();
    }

    /// <summary>Replaces the default lifetime, which would handle the signals of the process.</summary>
    private sealed class NodeLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
