using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Server;

namespace Keva.Node.Http.Dashboard;

/// <summary>The routes that only the dashboard's page uses. A node answers them even if the cluster has no leader.</summary>
internal static class DashboardRoutes
{
    public static IReadOnlyList<HttpRoute> Create(
        DashboardFeed feed, IClusterEvents events, Func<KeyRange, Task<ListOutcome>> listKeys, IKeyStore service) =>
    [
        new(MemberCors.DashboardPath, RouteAccess.Observers, ("GET", new DashboardEndpoint(feed, events).HandleAsync)),
        new($"{MemberCors.DashboardPath}/keys", RouteAccess.Clients, ("GET", new KeyListEndpoint(listKeys, service).HandleAsync)),
    ];
}
