using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Membership.Stops;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>Serves <c>POST /v1/cluster/stop-permit</c>, which asks whether the cluster can spare this node.</summary>
internal sealed class StopPermitEndpoint(StopPermits permits)
{
    public const string Path = "/v1/cluster/stop-permit";

    private static readonly JsonBodyRules BodyRules = new(MaxBytes: 1024) { MayBeEmpty = true };

    public HttpRoute Route => new(Path, RouteAccess.Supervisors, ("POST", HandleAsync));

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, BodyRules);
        var kind = body.Flag("terminating") ? StopKind.Termination : StopKind.Restart;
        if (body.Flag("shutdown"))
        {
            kind = StopKind.Shutdown;
        }

        var cancels = body.Flag("cancel");
        if (body.Failure is { } mistake)
        {
            return mistake;
        }

        if (cancels)
        {
            return await CancelAsync(exchange);
        }

        var answer = await permits.AskAsync(kind);
        await exchange.SendJsonAsync(new StopPermitModel(answer.IsGranted, answer.Reason, answer.Holder), ApiJson.Default.StopPermitModel);
        return null;
    }

    private async ValueTask<KevaFailure?> CancelAsync(HttpExchange exchange)
    {
        var failure = await permits.ReturnAsync();
        if (failure is null)
        {
            await exchange.SendJsonAsync(new StopPermitModel(Granted: false, "the stop is cancelled"), ApiJson.Default.StopPermitModel);
        }

        return failure;
    }
}
