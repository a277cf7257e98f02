using Keva.Node.Dispatch;
using Keva.Node.Http.Answers;
using Keva.Node.Memory.Usage;
using Keva.Node.Services;
using Keva.Node.Telemetry.Measuring;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Http.Server;

/// <summary>The parts of a <see cref="KevaHttpApplication"/> that do not depend on the server that calls it.</summary>
/// <param name="Requests">Counts the requests in progress, so that other classes can tell whether the load is low.</param>
internal sealed record HttpApplicationSetup(KevaHttpOptions Options, NodeServices Services, RequestsUnderWay Requests)
{
    private const long MaxReserveBytes = 4 << 20;

    /// <summary>Routes besides those for keys. No two routes may have the same path.</summary>
    public IEnumerable<HttpRoute> MoreRoutes { get; init; } = [];

    /// <summary>Receives the metrics of requests; null for no metrics.</summary>
    public RequestMetrics? Metrics { get; init; }

    /// <summary>Decides who may send which request; null to allow all requests.</summary>
    public AccessGuard? Guard { get; init; }

    /// <summary>Decides who may use the port; null to admit everybody.</summary>
    public AdmissionGuard? Admission { get; init; }

    /// <param name="areConnectionsClosing">Whether the server is about to close its connections.</param>
    /// <param name="closing">Ends the streams and the long waits.</param>
    /// <exception cref="ArgumentException">Two routes have the same path.</exception>
    public KevaHttpApplication CreateApplication(ILogger logger, Func<bool> areConnectionsClosing, CancellationToken closing)
    {
        var maxQueuedBytes = Options.Settings.MaxQueuedBytes;
        return new KevaHttpApplication(
            new HttpRouter(Options, Services, MoreRoutes, logger, Guard, Admission),
            new NodeHeaders(Services.Keys, areConnectionsClosing),
            Services.Usage,
            Services.Usage.Callers.Share(Resource.RequestBytes, maxQueuedBytes, Math.Min(maxQueuedBytes / 8, MaxReserveBytes)),
            new BodySender(Options.UnreadAnswerBytes ?? maxQueuedBytes),
            Metrics,
            Requests,
            logger,
            closing);
    }
}
