using System.Text;
using Keva.Api;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Cluster;

/// <summary>
/// Serves <c>/v1/tokens</c>. POST creates a token and shows its secret once, GET lists all tokens, and DELETE revokes one. PATCH sets what
/// requests without a token may do. <c>GET /v1/token</c> shows callers their own token.
/// </summary>
internal sealed class TokensEndpoint(TokenService tokens)
{
    public const string Path = "/v1/tokens";
    public const string OwnPath = "/v1/token";

    private static readonly JsonBodyRules BodyRules = new(128 * 1024)
    {
        Usage = """The body is {"name":"…","allow":["read:app/*","write:app/ci/*","metrics","operate","admin"],"ttl":"90d"}. """
            + "Without 'ttl', the token never expires.",
    };

    private static readonly JsonBodyRules AnonymousBodyRules = new(128 * 1024)
    {
        Usage = """The body is like {"anonymous":["read:app/*","metrics"]}: the rights of requests without a token, or [] for none.""",
    };

    private HttpRoute? itemRoute;

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Founders, ("GET", ListAsync), ("POST", CreateAsync), ("PATCH", SetAnonymousRightsAsync)),
        new(OwnPath, RouteAccess.Tokens, ("GET", ShowOwnAsync)),
        itemRoute ??= new HttpRoute(Path + "/{name}", RouteAccess.Admins, ("DELETE", RevokeAsync)),
    ];

    private static TokenModel ToModel(AccessToken token, TimeProvider clock) => new(
        token.Name,
        [.. token.Rights.Texts],
        token.CreatedAt,
        token.CreatedBy,
        Ttl: token.ExpiresAt is { } end ? ReadHeaders.SecondsUntil(end, clock) : null);

    private static ValueTask ShowOwnAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return exchange.SendErrorAsync(failure);
        }

        // In a cluster without tokens, every request has all rights.
        var model = exchange.Token is { Rights.Texts: [_, ..] } token
            ? new OwnTokenModel(
                token.IsAnonymous ? null : token.Name, token.Rights.Texts, token.ExpiresAt, ToModel(token, exchange.Services.Clock).Ttl)
            : new OwnTokenModel(Name: null, ["admin"], Expires: null, Ttl: null);
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        return exchange.SendJsonAsync(model, ApiJson.Default.OwnTokenModel);
    }

    private static async ValueTask<KevaFailure?> AnswerAsync(HttpExchange exchange, KevaFailure? failure)
    {
        if (failure is null)
        {
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        }

        return failure;
    }

    private async ValueTask<KevaFailure?> CreateAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, BodyRules);
        var wanted = new TokenRequest(
            body.RequiredText("name"), body.Texts("allow") ?? [], body.Text("ttl"), body.Texts("anonymous"), body.Text("token"));
        TimeSpan? timeToLive = null;
        if ((body.Failure ?? (wanted.Ttl is { } ttl ? DurationParser.Read("ttl", ttl, DurationParser.MaxTimeToLive, out timeToLive) : null))
            is { } unread)
        {
            return unread;
        }

        var (secret, failure) = await tokens.CreateAsync(wanted, timeToLive, exchange.Token, exchange.Secret);
        if (secret is not null)
        {
            exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
            await exchange.SendJsonAsync(new NewTokenModel(wanted.Name, secret), ApiJson.Default.NewTokenModel);
        }

        return failure;
    }

    private async ValueTask<KevaFailure?> ListAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        var current = await tokens.ListAsync();
        var models = current.ByHash.Values.OrderBy(token => token.Name, StringComparer.Ordinal)
            .Select(token => ToModel(token, exchange.Services.Clock));
        await exchange.SendJsonAsync(new TokensModel([.. models], [.. current.Anonymous?.Rights.Texts ?? []]), ApiJson.Default.TokensModel);
        return null;
    }

    private async ValueTask<KevaFailure?> SetAnonymousRightsAsync(HttpExchange exchange)
    {
        var body = await JsonRequest.ReadAsync(exchange, AnonymousBodyRules);
        var rights = body.Texts("anonymous");
        body.Require(rights is not null, "The property 'anonymous' is missing.");
        return body.Failure ?? await AnswerAsync(exchange, await tokens.SetAnonymousRightsAsync(rights!, exchange.Token));
    }

    private async ValueTask<KevaFailure?> RevokeAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal
            || !KeyDecoder.TryDecode(itemRoute!.ParameterIn(exchange.Target.Path), TokenService.MaxNameBytes, out var name, out refusal))
        {
            return refusal;
        }

        return await AnswerAsync(exchange, await tokens.RevokeAsync(Encoding.UTF8.GetString(name), exchange.Token!));
    }
}
