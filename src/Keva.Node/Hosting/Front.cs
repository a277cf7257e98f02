using Keva.Node.Contracts.Statistics;
using Keva.Node.Hosting.Settings;
using Keva.Node.Http.Connections;
using Keva.Node.Http.Server;
using Keva.Node.Memory.Usage;
using Keva.Node.Services;
using Keva.Node.Services.Access;
using Keva.Node.Telemetry.Measuring;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Hosting;

/// <summary>A way for clients into a node. <see cref="NodeLifecycle"/> starts and stops it.</summary>
internal interface IFront : IAsyncDisposable
{
    /// <exception cref="IOException">The port cannot be used.</exception>
    Task StartAsync(CancellationToken cancellation);

    /// <summary>Refuses new connections, and ends all streams. Other requests may finish until the cancellation.</summary>
    Task StopAsync(CancellationToken cancellation);
}

/// <summary>What a node gives to the server of etcd's protocol. Its services have all rights.</summary>
/// <param name="Http">The limits and the certificate of the HTTP server.</param>
/// <param name="Connections">The limit on connections, which all ports of the node share.</param>
/// <param name="RequestBytes">The limit on the requests in memory, which all ports of the node share.</param>
internal sealed record FrontSetup(
    NodeSettings Settings,
    KevaHttpOptions Http,
    NodeServices Services,
    AccessControl Access,
    ClientAdmission Admission,
    UserConnections Connections,
    SharedLimit RequestBytes,
    StoreStatistics Statistics,
    RequestMetrics? Metrics,
    ILoggerFactory Loggers);
