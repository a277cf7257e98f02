using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// <c>/health/live</c> always succeeds, because there is no reason to kill a process that still answers. <c>/health/ready</c>
/// succeeds if a leader is known and this node has caught up. Otherwise the error gives the reason.
/// </summary>
internal sealed class HealthEndpoint(IKeyStore service)
{
    public static ValueTask HandleLiveAsync(HttpExchange exchange) => SendStatusAsync(exchange, "live");

    public ValueTask HandleReadyAsync(HttpExchange exchange)
    {
        var view = service.View;
        if (view.IsReady && !view.IsStopping)
        {
            return SendStatusAsync(exchange, "ready");
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        var (error, sentence) = view switch
        {
            { IsStopping: true } => (KevaError.Stopping, "This node is stopping."),
            { Leader.IsNone: true } => (KevaError.NoLeader, "This node knows no leader."),
            _ => (KevaError.NotReady, "This node has not caught up with the cluster yet."),
        };
        return exchange.SendErrorAsync(error, view.NotReadyReason ?? sentence);
    }

    private static ValueTask SendStatusAsync(HttpExchange exchange, string status)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return exchange.SendErrorAsync(failure);
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        return exchange.SendJsonAsync(new ProbeModel(status), ApiJson.Default.ProbeModel);
    }
}
