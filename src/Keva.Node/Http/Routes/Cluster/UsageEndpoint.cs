using System.Text;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Access;
using Keva.Node.Services.Usage;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>Serves what <c>keva top</c> shows: who uses the cluster, and how large the folders are.</summary>
internal sealed class UsageEndpoint(UsageSurvey usage, FolderSurvey folders)
{
    public const string Path = "/v1/usage";
    public const string FoldersPath = "/v1/storage/folders";

    private static readonly KevaFailure Busy = new(KevaError.Busy, "This node is adding up folders for others; try again in a moment.");

    // Both routes answer without a leader, and on a node whose connections are used up.
    public IEnumerable<HttpRoute> Routes =>
        [new(Path, RouteAccess.Observers, ("GET", GetUsageAsync)), new(FoldersPath, RouteAccess.Clients, ("GET", GetFoldersAsync))];

    /// <summary>The first folders are no secret to an observer. A deeper folder's name is a part of a key's name.</summary>
    private static KevaFailure? Authorize(HttpExchange exchange, byte[] prefix)
    {
        if (exchange.Token is not { } token)
        {
            return null;
        }

        if (prefix.Length == 0 && token.Rights.MayObserve)
        {
            return null;
        }

        return MissingRight.ForPrefix(token, prefix, isWrite: false);
    }

    private async ValueTask<KevaFailure?> GetUsageAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        exchange.BeginWait();
        var all = await usage.RunAsync();
        exchange.EndWait();
        var hotKeys = all.HotKeys.Select(hot => MayRead(hot.Key) ? hot : hot with { Key = null });
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        await exchange.SendJsonAsync(all with { HotKeys = [.. hotKeys] }, ApiJson.Default.UsageModel);
        return null;

        bool MayRead(string? key)
        {
            if (key is null)
            {
                return false;
            }

            return exchange.Token is not { } token || token.Rights.MayRead(Encoding.UTF8.GetBytes(key));
        }
    }

    private async ValueTask<KevaFailure?> GetFoldersAsync(HttpExchange exchange)
    {
        if (!UrlParameters.TryParse(exchange.Target.Query, ["prefix"], out var parameters, out var failure))
        {
            return failure;
        }

        var prefix = Encoding.UTF8.GetBytes(parameters.Last("prefix") ?? "");
        var refusal = exchange.Services.Rules.CheckPrefix(prefix) ?? Authorize(exchange, prefix);
        if (refusal is not null)
        {
            return refusal;
        }

        exchange.BeginWait();
        var sums = await folders.RunAsync(prefix);
        exchange.EndWait();
        if (sums is null)
        {
            return Busy;
        }

        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        await exchange.SendJsonAsync(sums, ApiJson.Default.FoldersModel);
        return null;
    }
}
