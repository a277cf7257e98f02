using System.Text;
using System.Text.Json.Serialization.Metadata;
using Keva.Api;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Placement.Moves;
using Keva.Node.Routing;
using Keva.Store.Layouts;
using Keva.Store.Spaces;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>Serves <c>/v1/spread</c>. GET shows where the keys are, PUT spreads keys, and DELETE brings them back to group 0.</summary>
internal sealed class SpreadEndpoint(SpaceDirectory directory, ClusterViewHolder views, LayoutOperations operations)
{
    private static readonly string[] Parameters = ["prefix", "dry-run", "force"];

    private static readonly JsonBodyRules BodyRules = new(128 * 1024)
    {
        MayBeEmpty = true,
        Usage = """The body is like {"prefix":"order/","together":"/","keep":["order/open/"],"dry_run":true}; each property is optional.""",
    };

    public HttpRoute Route => new("/v1/spread", RouteAccess.Clients, ("GET", GetAsync), ("PUT", SpreadAsync), ("DELETE", UnspreadAsync));

    private static bool Fits(string text, int maxBytes) => Encoding.UTF8.GetByteCount(text) <= maxBytes;

    private static async ValueTask<KevaFailure?> SendAsync<T>(HttpExchange exchange, T? body, JsonTypeInfo<T> type, KevaFailure? failure)
    {
        if (failure is null)
        {
            await exchange.SendJsonAsync(body!, type);
        }

        return failure;
    }

    private ValueTask<KevaFailure?> GetAsync(HttpExchange exchange) => SendAsync(
        exchange,
        SpreadModels.ToModel(directory.Table, views.Evaluate(), exchange.Token?.Rights, exchange.IsSecured),
        ApiJson.Default.SpreadModel,
        ReadParameters.RefuseAny(exchange.Target.Query));

    private async ValueTask<KevaFailure?> SpreadAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, BodyRules);
        var request = new SpreadRequest
        {
            Prefix = body.Text("prefix") ?? "",
            Together = body.Text("together"),
            Keep = body.Texts("keep") ?? [],
            Parts = body.Number("parts", 1, Home.MaxParts),
            Replicas = body.Number("replicas", Space.DefaultReplicas, Space.ManyReplicas),
            IsDryRun = body.Flag("dry_run"),
            Force = body.Flag("force"),
        };
        body.Require(request.Replicas is null or Space.DefaultReplicas or Space.ManyReplicas, "'replicas' is 3 or 5.");
        body.Require(Fits(request.Together ?? "", Home.MaxTogetherBytes), $"'together' has at most {Home.MaxTogetherBytes} bytes.");
        body.Require(
            request.Keep.Count <= LayoutRules.MaxCount
                && request.Keep.Append(request.Prefix).All(one => Fits(one, LayoutRules.MaxPrefixBytes)),
            $"There are at most {LayoutRules.MaxCount} prefixes, of at most {LayoutRules.MaxPrefixBytes} bytes.");
        var refusal = GroupRights.CheckMayMoveKeys(exchange) ?? body.Failure;
        var (plan, failure) = refusal is null ? await operations.SpreadAsync(request) : (null, refusal);
        return await SendAsync(exchange, plan, ApiJson.Default.SpreadPlanModel, failure);
    }

    private async ValueTask<KevaFailure?> UnspreadAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (!UrlParameters.TryParse(exchange.Target.Query, Parameters, out var given, out var refusal))
        {
            return GroupRights.CheckMayMoveKeys(exchange) ?? refusal;
        }

        var prefix = given.Last("prefix") ?? "";
        var dryRun = given.Last("dry-run");
        var force = given.Last("force");
        var isValid = Fits(prefix, LayoutRules.MaxPrefixBytes) && (dryRun, force) is (null or "true" or "false", null or "true" or "false");
        refusal = GroupRights.CheckMayMoveKeys(exchange) ?? (isValid ? null : new KevaFailure(
            KevaError.BadRequest, $"'prefix' has at most {LayoutRules.MaxPrefixBytes} bytes. 'dry-run' and 'force' are true or false."));
        var (plan, failure) = refusal is null ? await operations.UnspreadAsync(prefix, dryRun == "true", force == "true") : (null, refusal);
        return await SendAsync(exchange, plan, ApiJson.Default.SpreadPlanModel, failure);
    }
}
