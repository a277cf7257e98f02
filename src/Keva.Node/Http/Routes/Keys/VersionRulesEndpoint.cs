using System.Text;
using System.Text.Json.Serialization.Metadata;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Versions;
using Keva.Store.Versions;

namespace Keva.Node.Http.Routes.Keys;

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
        if (failure is not null)
        {
            return failure;
        }

        await exchange.SendJsonAsync(answer!, type);
        return null;
    }

    private async ValueTask<KevaFailure?> ListAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        return await AnswerAsync(exchange, versions.ListAsync(), ApiJson.Default.VersionRulesModel);
    }

    private async ValueTask<KevaFailure?> KeepAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, KeepRules);
        var request = new KeepVersionsRequest(
            body.RequiredText("prefix"),
            body.Number("count", VersionRule.MinCount, VersionRule.MaxCount),
            body.Number("max_bytes", (int)VersionRule.MinBudget, (int)VersionRule.MaxBudget));
        if (body.Failure is { } failure)
        {
            return failure;
        }

        return await AnswerAsync(exchange, versions.KeepAsync(request), ApiJson.Default.VersionRuleModel);
    }

    private async ValueTask<KevaFailure?> DropAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (!UrlParameters.TryParse(exchange.Target.Query, ["prefix"], out var parameters, out var failure))
        {
            return failure;
        }

        var prefixes = parameters.All("prefix").ToArray();
        if (prefixes.Length != 1)
        {
            return new KevaFailure(KevaError.BadRequest, "Name one rule, as in ?prefix=settings/. Nothing was done.");
        }

        return await AnswerAsync(exchange, versions.DropAsync(prefixes[0]), ApiJson.Default.PurgedVersionsModel);
    }

    private async ValueTask<KevaFailure?> PurgeAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, PurgeRules);
        var key = body.Text("key");
        var prefix = body.Text("prefix");
        var hasExactlyOne = (key is null) != (prefix is null);
        var name = key ?? prefix ?? "";

        // An unset variable in a script must not purge everything.
        body.Require(hasExactlyOne && name != "", "Give either 'key' or 'prefix', and not an empty one.");
        if (body.Failure is { } failure)
        {
            return failure;
        }

        var purge = versions.PurgeAsync(Encoding.UTF8.GetBytes(name), isPrefix: key is null);
        return await AnswerAsync(exchange, purge, ApiJson.Default.PurgedVersionsModel);
    }
}
