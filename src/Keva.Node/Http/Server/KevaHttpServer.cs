using System.Net.Sockets;
using Keva.Node.Base.Network;
using Keva.Node.Http.Connections;
using Keva.Node.Memory.Usage;
using Keva.Node.Services.Locks;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Keva.Node.Http.Server;

/// <summary>
/// The HTTP interface of a node. Runs Kestrel alone, without a host, middleware or dependency injection. The configuration of an
/// application that embeds the node does not affect this server.
/// </summary>
internal sealed class KevaHttpServer : IAsyncDisposable
{
    private readonly KevaHttpOptions options;
    private readonly KestrelServerOptions kestrelOptions;
    private readonly KestrelServer kestrel;
    private readonly UserConnections connections;
    private readonly KevaHttpApplication application;
    private readonly LockRequests locks;
    private readonly ILogger logger;

    // Keeps the server from being stopped while it is starting. If Kestrel is disposed during its start, its timeout thread is left without
    // an object that it needs, and the whole process crashes.
    private readonly SemaphoreSlim lifecycleGate = new(1);
    private readonly CancellationTokenSource closing = new();
    private bool hasEnded;

    /// <exception cref="ArgumentException">A setting is out of range, or two routes have the same path.</exception>
    internal KevaHttpServer(HttpApplicationSetup setup, ILoggerFactory loggerFactory)
    {
        options = setup.Options;
        options.Validate();
        var services = setup.Services;
        logger = loggerFactory.CreateLogger("Keva.Http");
        var callers = services.Usage.Callers;
        connections = new UserConnections(options.Settings.MaxConnections, FileDescriptors.Limit, callers, loggerFactory, setup.Metrics);
        var tls = options.Certificates is { } certificates
            ? new UserTls(
                certificates, (connection, reason) => connections.Refuse(connection.RemoteEndPoint, reason), () => services.View.SelfName)
            {
                BeforeHandshake = null,
                AfterHandshake = null,
            }
            : null;
        kestrelOptions = CreateKestrelOptions(options, tls);
        kestrel = new KestrelServer(Options.Create(kestrelOptions), connections, loggerFactory);
        application = setup.CreateApplication(logger, () => connections.AreClosing, closing.Token);
        ServedRoutes = [.. application.ServedRoutes];
        locks = services.LockRequests;
    }

    /// <summary>The URLs at which the server listens; empty before the start.</summary>
    public IReadOnlyList<Uri> Addresses { get; private set; } = [];

    /// <summary>All paths that the server serves, and their methods.</summary>
    internal IReadOnlyList<(string Path, string Allow)> ServedRoutes { get; }

    internal UserConnections Connections => connections;

    /// <summary>Limits the requests that are in memory.</summary>
    internal SharedLimit RequestBytes => application.RequestBytes;

    /// <summary>Binds the addresses and starts to serve requests.</summary>
    /// <exception cref="IOException">An address cannot be bound. The message names the address and the reason.</exception>
    /// <exception cref="ObjectDisposedException">The server has already been stopped.</exception>
    public async Task StartAsync(CancellationToken cancellation = default)
    {
        await lifecycleGate.WaitAsync(cancellation);
        try
        {
            ObjectDisposedException.ThrowIf(hasEnded, this);
            var loopback = await EndPoints.AddAsync(kestrelOptions, options, cancellation);
            ReserveFiles();
            await kestrel.StartAsync(application, cancellation);
            var bound = kestrel.Features.Get<IServerAddressesFeature>()!.Addresses;
            var addresses = bound.Where(address => address != loopback?.UnboundUrl).Select(UrlOf).ToList();
            Addresses = [.. addresses.Select(address => new Uri(address))];
            HttpLog.Listening(logger, string.Join(", ", addresses));
        }
        catch (Exception exception)
            when (exception is SocketException or IOException or InvalidOperationException and not ObjectDisposedException)
        {
            throw new IOException($"HTTP cannot listen on {options.Host} port {options.Port}: {exception.Message}", exception);
        }
        finally
        {
            lifecycleGate.Release();
        }
    }

    /// <summary>
    /// Stops accepting connections, and closes streams that would otherwise last until the client disconnects. All other requests that have
    /// begun may finish until <paramref name="cancellation"/> is cancelled. Then the server closes their connections.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellation = default)
    {
        await lifecycleGate.WaitAsync(CancellationToken.None);
        try
        {
            hasEnded = true;
            await closing.CancelAsync();
            await kestrel.StopAsync(cancellation);
        }
        catch (OperationCanceledException)
        {
            // The wait was cancelled, and Kestrel has closed the remaining connections. Kestrel also throws this exception if it could not
            // bind all of its addresses.
        }
        finally
        {
            lifecycleGate.Release();
        }
    }

    /// <summary>Stops at once. If the server is still starting, stops it as soon as it has started.</summary>
    public async ValueTask DisposeAsync()
    {
        await locks.StopAsync(new CancellationToken(canceled: true));
        await StopAsync(new CancellationToken(canceled: true));
        kestrel.Dispose();
        connections.Dispose();
        closing.Dispose();
    }

    // Kestrel does not know that Keva handles TLS itself, so Kestrel reports http URLs.
    private string UrlOf(string address) =>
        options.Certificates is null ? address : Uri.UriSchemeHttps + address[Uri.UriSchemeHttp.Length..];

    private static KestrelServerOptions CreateKestrelOptions(KevaHttpOptions options, UserTls? tls)
    {
        var server = new KestrelServerOptions { AddServerHeader = false };
        server.ConfigureEndpointDefaults(endPoint =>
        {
            endPoint.Protocols = HttpProtocols.Http1;
            if (tls is not null)
            {
                endPoint.Use(tls.Wrap);
            }
        });
        server.Limits.MaxRequestLineSize = options.MaxRequestLineBytes;
        server.Limits.MaxRequestBufferSize = Math.Max(1024 * 1024, 2L * options.MaxRequestLineBytes);

        // Keva limits the size of bodies itself, and answers with a JSON error that names the limit. Kestrel would only close the
        // connection.
        server.Limits.MaxRequestBodySize = null;

        // Kestrel has no timeout for bodies, only a minimum rate. It enforces that rate after a grace period. To get a timeout, set the
        // grace period to BodyTimeout, and set the rate so high that any body that is still incomplete by then counts as too slow.
        server.Limits.MinRequestBodyDataRate = new MinDataRate(
            options.MaxJsonBytes / options.BodyTimeout.TotalSeconds, options.BodyTimeout);
        return server;
    }

    private void ReserveFiles()
    {
        LateAssemblies.Load();
        if (FileDescriptors.Limit is { } limit && connections.ReserveFiles(FileDescriptors.NextNumber) is { } capacity)
        {
            HttpLog.FewFiles(logger, capacity, options.Settings.MaxConnections, limit);
        }
    }
}
