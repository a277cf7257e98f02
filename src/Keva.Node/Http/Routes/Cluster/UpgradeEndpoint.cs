using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Routing;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>Serves <c>POST /v1/cluster/upgrade</c>, which raises the command version to the latest one of this release.</summary>
internal sealed class UpgradeEndpoint(ClusterUpgrade upgrade, ClusterViewHolder views)
{
    public HttpRoute Route => new("/v1/cluster/upgrade", RouteAccess.Operators, ("POST", HandleAsync));

    private async ValueTask HandleAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if ((ReadParameters.RefuseAny(exchange.Target.Query) ?? await upgrade.RaiseAsync(CommandVersions.Latest)) is { } failure)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        await exchange.SendJsonAsync(new UpgradeModel(views.Current.CommandVersion), ApiJson.Default.UpgradeModel);
    }
}
