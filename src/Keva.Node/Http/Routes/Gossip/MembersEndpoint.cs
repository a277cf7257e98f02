using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>
/// <c>GET /v1/members</c>: returns the members as this node sees them, either all of them or those that match the request's filters.
/// </summary>
internal sealed class MembersEndpoint(IGossipService gossip)
{
    private static readonly string[] Parameters = ["name", "status", "tag"];

    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (!UrlParameters.TryParse(exchange.Target.Query, Parameters, out var parameters, out var failure)
            || !MemberFilter.TryCreate(parameters, out var filter, out failure))
        {
            return failure;
        }

        var view = await gossip.GetViewAsync(exchange.Aborted);
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        var answer = new GossipMembersModel(view.Name, [.. view.Members.Where(filter.Matches).Select(GossipModels.ToModel)]);
        await exchange.SendJsonAsync(answer, ApiJson.Default.GossipMembersModel);
        return null;
    }
}
