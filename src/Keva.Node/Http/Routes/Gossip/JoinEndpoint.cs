using Keva.Api;
using Keva.Node.Base.Network;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>
/// <c>POST /v1/cluster/join</c>: makes this node gossip with the node at the given address, and with all nodes which that node knows.
/// </summary>
internal sealed class JoinEndpoint(IGossipService gossip)
{
    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, GossipBody.BodyRules);
        var address = request.RequiredText("address");
        if ((request.Failure ?? Validate(address)) is { } problem)
        {
            return problem;
        }

        var outcome = await gossip.JoinAsync([address], ignoreOldEvents: true, exchange.Aborted);
        if (outcome.Contacted == 0)
        {
            var reason = outcome.Failures.Count > 0 ? outcome.Failures[0].Reason.TrimEnd('.') : "nothing answers";
            return new KevaFailure(KevaError.GossipUnavailable, $"'{address}' was not joined: {reason}.");
        }

        await exchange.SendJsonAsync(new JoinModel(outcome.Contacted), ApiJson.Default.JoinModel);
        return null;
    }

    private static KevaFailure? Validate(string address) => PeerAddress.TryParse(address, out _, out _)
        ? null
        : new KevaFailure(
            KevaError.BadRequest,
            "The property 'address' must be the address at which other nodes reach the node to join, as in 127.0.0.1:3700.");
}
