using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Recovery.Repairs;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>Serves <c>GET /v1/replicas</c>. A layout contains the names of keys, so only an administrator may ask.</summary>
internal sealed class ReplicasEndpoint(ReplicaInventory replicas)
{
    public HttpRoute Route => new("/v1/replicas", RouteAccess.Admins, ("GET", HandleAsync));

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal)
        {
            return refusal;
        }

        var (model, failure) = await replicas.DescribeAsync();
        if (model is not null)
        {
            await exchange.SendJsonAsync(model, ApiJson.Default.ReplicasModel);
        }

        return failure;
    }
}
