using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary><c>POST /v1/members/force-leave</c>: marks a failed member as left, or makes all nodes forget it.</summary>
internal sealed class ForceLeaveEndpoint(IGossipService gossip)
{
    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, GossipBody.BodyRules);
        var name = request.RequiredText("name");
        var prune = request.Flag("prune");
        if (request.Failure is { } problem)
        {
            return problem;
        }

        if (await gossip.ForceLeaveAsync(name, prune, exchange.Aborted))
        {
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
            return null;
        }

        return new KevaFailure(KevaError.NotFound, "This node knows no member of that name.");
    }
}
