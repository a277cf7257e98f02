using System.Text;
using Keva.Api;
using Keva.Node.Access;
using Keva.Node.Base.Security;
using Keva.Node.Fronts.Http.Answers;
using Keva.Node.Fronts.Http.Requests;
using Keva.Node.Fronts.Http.Server;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Service.Access;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Fronts.Http.Routes.Cluster;

/// <summary>
/// Serves <c>/v1/tokens</c>. POST creates a token and shows its secret once, GET lists all tokens, and DELETE revokes one. PATCH sets what
/// requests without a token may do.
/// </summary>
/// <param name="store">
/// The store, without any check of rights. No check is needed, because only administrators and the creator of the first token may use these
/// routes.
/// </param>
/// <param name="book">The tokens.</param>
/// <param name="anonymous">Sets what requests without a token may do.</param>
/// <param name="memory">Knows whether an operator may create another token with the right <c>admin</c>.</param>
/// <param name="clock">Gives the time at which a token is created.</param>
/// <param name="logger">Logs who creates and revokes tokens.</param>
internal sealed class TokensEndpoint(
    IKeyValueStore store, TokenBook book, AnonymousRights anonymous, IAccessMemory memory, TimeProvider clock, ILogger logger)
{
    public const string Path = "/v1/tokens";

    /// <summary>The maximum number of tokens. Each node holds all of them in memory.</summary>
    private const int MaxCount = 10_000;

    private const int MaxNameBytes = 128;

    private static readonly JsonForm Form = new(128 * 1024)
    {
        Usage = """The body is {"name":"…","allow":["read:app/*","write:app/ci/*","metrics","operate","admin"],"ttl":"90d"}. """
            + "Without 'ttl', the token never expires.",
    };

    private static readonly KevaFailure NotWithFirst = new(
        KevaError.BadRequest,
        "'anonymous' is allowed only with the first token. To change the rights of requests without a token later, use PATCH /v1/tokens.");

    private HttpRoute? one;

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Founders, ("GET", ListAsync), ("POST", CreateAsync), ("PATCH", anonymous.SetAsync)),
        one ??= new HttpRoute(Path + "/{name}", RouteAccess.Admins, ("DELETE", RevokeAsync)),
    ];

    private async ValueTask<KevaFailure?> CreateAsync(HttpExchange exchange)
    {
        var failure = Read(await JsonRequest.ReadAsync(exchange, Form), out var wanted, out var timeToLive);
        failure ??= exchange.Token is null && !wanted.Allow.Contains("admin", StringComparer.Ordinal)
            ? new KevaFailure(
                KevaError.BadRequest, "The first token needs the right 'admin': without it, nobody could create another token.")
            : null;
        failure ??= wanted.Anonymous is not { } rights ? null : exchange.Token is null ? anonymous.WhyNot(rights) : NotWithFirst;

        // Check this last, because the check uses up the operator's permission to create one more admin token. An invalid request must not
        // use up that permission.
        failure ??= exchange.Token is null && book.Current.HasAdmin && !memory.TryTakeFounderWish() ? AccessGuard.AnotherIsAdmin : null;
        if (failure is not null)
        {
            return failure;
        }

        var secret = TokenSecret.Create();
        var token = new AccessToken(
            wanted.Name,
            TokenSecret.HashOf(secret),
            new AccessRights(wanted.Allow),
            clock.GetUtcNow(),
            exchange.Token?.Name,
            EndsAt: null);
        var key = SystemKeys.Token(Encoding.UTF8.GetBytes(token.Name));
        var step = TransactionStep.Set(key, token.Write()) with { TimeToLive = (long)(timeToLive?.TotalMilliseconds ?? 0) };
        var making = exchange.Token is null

            // If two clients create the first token at the same time, this condition lets only one client succeed.
            ? new Transaction(
                [Condition.RevisionIs(key, 0), Condition.RevisionIs(SystemKeys.Tokens, book.Current.MarkRevision)],
                [step, anonymous.StepFor(wanted.Anonymous)],
                [])
            : new Transaction([Condition.RevisionIs(key, 0)], [step], []);
        var outcome = await store.TransactAsync(making);
        if (outcome.Error is { } error)
        {
            return error;
        }

        if (!outcome.Transaction!.Succeeded)
        {
            return new KevaFailure(
                KevaError.PreconditionFailed,
                $"There is a token '{token.Name}' already, or somebody created the first token at the same moment. "
                + "Revoke the old token, or choose another name.");
        }

        await book.RefreshAsync();
        AccessLog.Created(
            logger, token.Name, string.Join(", ", token.Rights.Texts), token.CreatedBy ?? "somebody who can read this node's data");
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        await exchange.SendJsonAsync(new NewTokenModel(token.Name, secret), ApiJson.Default.NewTokenModel);
        return null;
    }

    private async ValueTask<KevaFailure?> ListAsync(HttpExchange exchange)
    {
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } failure)
        {
            return failure;
        }

        // Each read converts the tokens' expiry times to this node's clock. That clock may have been adjusted since the last read, so read
        // the tokens again.
        await book.RefreshAsync();
        var current = book.Current;
        var tokens = current.ByHash.Values.OrderBy(token => token.Name, StringComparer.Ordinal).Select(ModelOf);
        await exchange.SendJsonAsync(new TokensModel([.. tokens], [.. current.Anonymous?.Rights.Texts ?? []]), ApiJson.Default.TokensModel);
        return null;
    }

    private static TokenModel ModelOf(AccessToken token) => new(
        token.Name,
        [.. token.Rights.Texts],
        token.CreatedAt,
        token.CreatedBy,
        Ttl: token.EndsAt is { } end ? ReadHeaders.SecondsUntil(end) : null);

    private async ValueTask<KevaFailure?> RevokeAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (ReadParameters.RefuseAny(exchange.Target.Query) is { } refusal
            || !KeyDecoder.TryDecode(one!.NameIn(exchange.Target.Path), MaxNameBytes, out var name, out refusal))
        {
            return refusal;
        }

        var text = Encoding.UTF8.GetString(name);
        if (book.Current.ByHash.Values.Where(token => token.Rights.IsAdmin).ToArray() is [var last] && last.Name == text)
        {
            return new KevaFailure(
                KevaError.PreconditionFailed, $"'{text}' is the last token with the right 'admin'; create another one first.");
        }

        var outcome = await store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Token(name))));
        if (outcome.Error is { } error)
        {
            return error;
        }

        if (outcome.Transaction!.Steps[0].IsNone)
        {
            return new KevaFailure(KevaError.NotFound, "There is no such token.");
        }

        await book.RefreshAsync();
        AccessLog.Revoked(logger, text, exchange.Token!.Name);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        return null;
    }

    private KevaFailure? Read(JsonRequest request, out TokenRequest wanted, out TimeSpan? timeToLive)
    {
        var (name, allow) = (request.RequiredText("name"), request.Texts("allow") ?? []);
        (wanted, timeToLive) = (new TokenRequest(name, allow, request.Text("ttl"), request.Texts("anonymous")), null);
        if (request.Failure is { } failure)
        {
            return failure;
        }

        return allow.Length is 0 or > AccessRights.MaxCount
            ? new KevaFailure(KevaError.BadRequest, $"A token has from 1 to {AccessRights.MaxCount} rights in 'allow'.")
            : allow.Select(AccessRights.WhyNot).FirstOrDefault(problem => problem is not null) is { } problem
                ? new KevaFailure(KevaError.BadRequest, $"'allow' cannot be read: {problem}.")
            : Encoding.UTF8.GetByteCount(name) > MaxNameBytes || name.Any(char.IsControl)
                ? new KevaFailure(KevaError.BadRequest, $"A token's name is a line of text with 1 to {MaxNameBytes} bytes.")
            : book.Current.ByHash.Count >= MaxCount
                ? new KevaFailure(KevaError.Busy, $"There are {MaxCount} tokens already; revoke those that nobody needs.")
            : wanted.Ttl is { } ttl ? TimeText.Read("ttl", ttl, TimeText.MaxTimeToLive, out timeToLive)
            : null;
    }
}
