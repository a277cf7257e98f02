using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Gossip;

/// <summary>The routes with which operators use a node's gossip. They work even if the cluster has no leader.</summary>
internal static class GossipRoutes
{
    public static IReadOnlyList<HttpRoute> Of(IGossipService gossip) =>
    [
        new("/v1/members", RouteAccess.Observers, ("GET", Guarded(new MembersEndpoint(gossip).HandleAsync))),
        new("/v1/members/force-leave", RouteAccess.Operators, ("POST", Guarded(new ForceLeaveEndpoint(gossip).HandleAsync))),
        new("/v1/cluster/join", RouteAccess.Operators, ("POST", Guarded(new JoinEndpoint(gossip).HandleAsync))),
        new("/v1/event", RouteAccess.Operators, ("POST", Guarded(new EventEndpoint(gossip).HandleAsync))),
        new("/v1/query", RouteAccess.Operators, ("POST", Guarded(new QueryEndpoint(gossip).HandleAsync))),
        new("/v1/keys", RouteAccess.Admins, ("POST", Guarded(new KeyringEndpoint(gossip).HandleAsync))),
        new("/v1/rtt", RouteAccess.Observers, ("GET", Guarded(new RoundTripEndpoint(gossip).HandleAsync))),
        new("/v1/info", RouteAccess.Observers, ("GET", Guarded(new InfoEndpoint(gossip).HandleAsync))),
        new("/v1/monitor", RouteAccess.Operators, ("GET", Guarded(new MonitorEndpoint(gossip).HandleAsync))),
    ];

    private static Func<HttpExchange, ValueTask<KevaFailure?>> Guarded(
        Func<HttpExchange, ValueTask<KevaFailure?>> handler) => async exchange =>
    {
        try
        {
            return await handler(exchange);
        }
        catch (GossipException exception) when (!exchange.HasResponseStarted)
        {
            return new KevaFailure(
                exception.IsBadRequest ? KevaError.BadRequest : KevaError.GossipUnavailable, ToSentence(exception.Message));
        }
    };

    private static string ToSentence(string message) =>
        message.Length == 0 ? "The gossip refused the request." : $"{char.ToUpperInvariant(message[0])}{message.AsSpan(1).TrimEnd('.')}.";
}
