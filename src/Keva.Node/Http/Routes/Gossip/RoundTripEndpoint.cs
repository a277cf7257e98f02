using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary><c>GET /v1/rtt</c>: estimates how long a message takes from one member to another and back.</summary>
internal sealed class RoundTripEndpoint(IGossipService gossip)
{
    private static readonly string[] Parameters = ["from", "to"];

    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (!UrlParameters.TryParse(exchange.Target.Query, Parameters, out var parameters, out var failure))
        {
            return failure;
        }

        if (parameters.Last("from") is not { Length: > 0 } from)
        {
            return new KevaFailure(
                KevaError.BadRequest, "The query parameter 'from' is missing. The parameter 'to' is optional; its default is this node.");
        }

        var to = parameters.Last("to") ?? (await gossip.GetViewAsync(exchange.Aborted)).Name;
        foreach (var name in new[] { from, to })
        {
            // To check whether the member has a network coordinate, ask for the estimate from the member to itself. That estimate exists
            // only if the coordinate does.
            if (await gossip.EstimateRoundTripAsync(name, name, exchange.Aborted) is null)
            {
                return new KevaFailure(KevaError.NotFound, $"Could not find a coordinate for node \"{name}\".");
            }
        }

        var estimate = await gossip.EstimateRoundTripAsync(from, to, exchange.Aborted);
        if (estimate is not { } time)
        {
            return new KevaFailure(KevaError.NotFound, $"There is no estimate between \"{from}\" and \"{to}\" yet.");
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        await exchange.SendJsonAsync(new RoundTripModel(from, to, time.TotalMilliseconds), ApiJson.Default.RoundTripModel);
        return null;
    }
}
