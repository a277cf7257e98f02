using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary><c>POST /v1/event</c>: sends an event to all nodes.</summary>
internal sealed class EventEndpoint(IGossipService gossip)
{
    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, GossipBody.BodyRules);
        var name = request.RequiredText("name");
        var payload = request.Bytes("payload", "payload64");
        var coalesce = request.Flag("coalesce");
        if (request.Failure is { } problem)
        {
            return problem;
        }

        await gossip.SendEventAsync(name, payload, coalesce, exchange.Aborted);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        return null;
    }
}
