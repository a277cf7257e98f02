using System.Text;
using System.Text.Json.Serialization.Metadata;
using Keva.Api;
using Keva.Node.Access;
using Keva.Node.Fronts.Http.Requests;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Service.Versions;
using Keva.Store.Versions;

namespace Keva.Node.Fronts.Http.Routes.Keys;

/// <summary><c>/v1/versions</c>: GET lists the rules for versions, PUT makes or changes a rule, and DELETE drops one.</summary>
internal sealed class VersionRulesEndpoint(VersionRuleService versions)
{
    private const string Path = "/v1/versions";

    private static readonly JsonBodyRules KeepRules = new(16 * 1024)
    {
        Usage = """The body is like {"prefix":"settings/","count":10,"max_bytes":8388608}.""",
    };

    private static readonly JsonBodyRules PurgeRules = new(64 * 1024)
    {
        Usage = """The body is like {"key":"settings/password"}, or {"prefix":"settings/"}.""",
    };

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Admins, ("GET", ListAsync), ("PUT", KeepAsync), ("DELETE", DropAsync)),
        new(Path + "/purge", RouteAccess.Admins, ("POST", PurgeAsync)),
    ];

    private static async ValueTask<KevaFailure?> AnswerAsync<T>(
        HttpExchange exchange, Task<(T? Answer, KevaFailure? Failure)> call, JsonTypeInfo<T> type)
        where T : class
    {
        var (answer, failure) = await call;
        await (failure is null ? exchange.SendJsonAsync(answer!, type) : ValueTask.CompletedTask);
        return failure;
    }

    private async ValueTask<KevaFailure?> ListAsync(HttpExchange exchange) =>
        ReadParameters.RefuseAny(exchange.Target.Query)
        ?? await AnswerAsync(exchange, versions.ListAsync(), ApiJson.Default.VersionRulesModel);

    private async ValueTask<KevaFailure?> KeepAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, KeepRules);
        var request = new KeepVersionsRequest(
            body.RequiredText("prefix"),
            body.Number("count", VersionRule.MinCount, VersionRule.MaxCount),
            body.Number("max_bytes", (int)VersionRule.MinBudget, (int)VersionRule.MaxBudget));
        return body.Failure ?? await AnswerAsync(exchange, versions.KeepAsync(request), ApiJson.Default.VersionRuleModel);
    }

    private async ValueTask<KevaFailure?> DropAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (!UrlParameters.TryParse(exchange.Target.Query, ["prefix"], out var parameters, out var failure))
        {
            return failure;
        }

        if (parameters.All("prefix").ToArray() is not [var prefix])
        {
            return new KevaFailure(KevaError.BadRequest, "Name one rule, as in ?prefix=settings/. Nothing was done.");
        }

        failure = await CheckPlusAsync(exchange);
        return failure ?? await AnswerAsync(exchange, versions.DropAsync(prefix), ApiJson.Default.PurgedVersionsModel);
    }

    private async ValueTask<KevaFailure?> CheckPlusAsync(HttpExchange exchange)
    {
        if (AmbiguousPlus.WithSpaces(exchange.Target.Query, "prefix") is null)
        {
            return null;
        }

        var (listed, failure) = await versions.ListAsync();
        return failure ?? await AmbiguousPlus.CheckRuleAsync(exchange, listed!.Rules.Select(rule => rule.Prefix));
    }

    private async ValueTask<KevaFailure?> PurgeAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, PurgeRules);
        var (key, prefix) = (body.Text("key"), body.Text("prefix"));

        // An unset variable in a script must not purge everything.
        body.Require((key is null) != (prefix is null) && (key ?? prefix) != "", "Give either 'key' or 'prefix', and not an empty one.");
        var name = Encoding.UTF8.GetBytes(key ?? prefix ?? "");
        return body.Failure
            ?? await AnswerAsync(exchange, versions.PurgeAsync(name, isPrefix: key is null), ApiJson.Default.PurgedVersionsModel);
    }
}
