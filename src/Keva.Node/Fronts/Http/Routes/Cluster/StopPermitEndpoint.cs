using Keva.Api;
using Keva.Node.Access;
using Keva.Node.Fronts.Http.Requests;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Placement.Stops;

namespace Keva.Node.Fronts.Http.Routes.Cluster;

/// <summary>Serves <c>POST /v1/cluster/stop-permit</c>, which asks whether the cluster can spare this node.</summary>
internal sealed class StopPermitEndpoint(StopPermits permits)
{
    public const string Path = "/v1/cluster/stop-permit";

    private static readonly JsonBodyRules BodyRules = new(MaxBytes: 1024) { MayBeEmpty = true };

    public HttpRoute Route => new(Path, RouteAccess.Supervisors, ("POST", HandleAsync));

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, BodyRules);
        var (isTerminating, cancels) = (body.Flag("terminating"), body.Flag("cancel"));
        if ((body.Failure ?? (cancels ? await permits.ReturnAsync() : null)) is { } failure)
        {
            return failure;
        }

        var answer = cancels ? new StopPermitModel(Granted: false, "the stop is cancelled") : await permits.AskAsync(isTerminating);
        await exchange.SendJsonAsync(answer, ApiJson.Default.StopPermitModel);
        return null;
    }
}
