using System.Text;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Queues;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>Serves <c>GET /v1/queues</c>: counts the jobs of the queues that the caller may read.</summary>
/// <param name="store">The store, without any check of rights.</param>
internal sealed class QueuesEndpoint(IKeyStore store, TimeProvider clock)
{
    public const string Path = "/v1/queues";

    public HttpRoute Route => new(Path, RouteAccess.Clients, ("GET", CountAsync));

    private static bool MayRead(HttpExchange exchange, string queue)
    {
        if (exchange.Token is not { } token)
        {
            return true;
        }

        return token.Rights.MayReadAllBelow(Encoding.UTF8.GetBytes($"{QueueCounter.Root}{queue}/"));
    }

    private async ValueTask<KevaFailure?> CountAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        var census = new QueueCensus(store, clock);
        var counted = await census.CountAsync(name => MayRead(exchange, name));
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        var answer = new QueueListModel(counted.Queues, More: counted.HasMore || !counted.IsWhole);
        await exchange.SendJsonAsync(answer, ApiJson.Default.QueueListModel);
        return null;
    }
}
