using Keva.Api;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Telemetry.Warnings;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// Serves <c>GET /v1/warnings</c>: this node's warnings for operators. The node answers even if the cluster has no leader.
/// </summary>
internal sealed class WarningsEndpoint(string node, WarningRegistry registry, Func<BackupStatusModel?> backup)
{
    public HttpRoute Route => new("/v1/warnings", RouteAccess.Observers, ("GET", HandleAsync));

    public static WarningModel ToModel(Warning warning) =>
        new(warning.Code, warning.Since.UtcDateTime, warning.Text, warning.Hint, warning.Detours);

    private ValueTask HandleAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return exchange.SendErrorAsync(failure);
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoCache;
        var answer = new WarningsModel(node, [.. registry.Current.Select(ToModel)], backup());
        return exchange.SendJsonAsync(answer, ApiJson.Default.WarningsModel);
    }
}
