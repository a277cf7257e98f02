using System.Globalization;
using Keva.Node.Hosting.Settings;
using Keva.Node.Http;
using Keva.Node.Http.Routes.Placement;
using Keva.Node.Http.Server;
using Keva.Node.Services;
using Keva.Node.Services.Access;
using Keva.Simulator.Actors;
using Keva.Simulator.World;
using Microsoft.AspNetCore.Http;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Applications.Wire;

/// <summary>A node's real HTTP application, with the routes for applications and the check of tokens. It lacks only Kestrel.</summary>
internal sealed class SimulatedFront
{
    private readonly SimulatedProcess process;
    private readonly KevaHttpApplication application;
    private readonly CancellationTokenSource closing = new();
    private readonly List<ServedRequest> open = [];

    public SimulatedFront(SimulatedCluster cluster, SimulatedProcess process, NodeSettings settings, ServiceLayer layer)
    {
        (Cluster, this.process) = (cluster, process);
        var services = layer.Services;
        var access = new AccessControl(
            new AccessState(process.Machine.Files), settings.Security, services.Keys, services.Clock, cluster.Logger);
        var spread = new SpreadEndpoint(services.Operations.Directory, services.Operations.Views, services.Operations.Layouts);
        var setup = HttpFront.Connect(HttpOptionsFactory.Create(settings, certificates: null), layer, access) with
        {
            MoreRoutes = [spread.Route],
        };
        application = setup.CreateApplication(cluster.Logger, () => closing.IsCancellationRequested, closing.Token);
        cluster.WhenEnded(process, () => open.ForEach(request => request.Reset()));
    }

    public SimulatedCluster Cluster { get; }

    public DeterministicHost Host => process.Host;

    /// <summary>The operating system accepts a connection even while the process stands still.</summary>
    public ServedRequest Accept(SimulatedRequest client, HttpRequestMessage message, byte[] body)
    {
        open.Add(new ServedRequest(client, message, body));
        return open[^1];
    }

    public async Task ServeAsync(ServedRequest request)
    {
        process.OnRequestBegun();
        request.Headers.Date = Host.TimeProvider.GetUtcNow().ToString("R", CultureInfo.InvariantCulture);
        var exchange = application.CreateContext(request.Features);
        await application.ProcessRequestAsync(exchange);
        Cluster.Guard(() => Require(
            request.StatusCode != StatusCodes.Status500InternalServerError, "the front throws nothing", $"{exchange.Target.PathAndQuery}"));
        await request.CompleteAsync();
        application.DisposeContext(exchange, exception: null);
        open.Remove(request);
        process.OnRequestEnded();
    }

    /// <summary>Ends the streams and the long waits, because the node stops.</summary>
    public void Close() => Host.Post(closing.Cancel);

    public override string ToString() => process.ToString();

    private sealed class AccessState(Dictionary<string, byte[]> files) : IAccessState
    {
        private const string Mark = "tokens-asked";

        public bool AreTokensRequired => files.ContainsKey(Mark);

        public bool IsBootstrapRequested => false;

        public long TokenEndedAt => files.TryGetValue(Mark, out var revision) ? BitConverter.ToInt64(revision) : 0;

        public void MarkTokensRequired() => RecordTokenEnded(TokenEndedAt);

        public void RecordTokenEnded(long revision) => files[Mark] = BitConverter.GetBytes(revision);

        public bool IsBootstrapSecret(string text) => false;

        public bool TryTakeBootstrapRequest() => false;

        public void RestoreBootstrapRequest()
        {
        }
    }
}
