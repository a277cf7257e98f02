using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Sessions;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// <c>/v1/sessions</c>: creates, renews and ends sessions. If a client fails to renew its session, the session ends, and the store deletes
/// the session's keys and releases the session's locks.
/// </summary>
internal sealed class SessionsEndpoint
{
    private static readonly JsonBodyRules BodyRules = new(64 * 1024) { MayBeEmpty = true };

    private HttpRoute? itemRoute;

    public IEnumerable<HttpRoute> Routes =>
    [
        new("/v1/sessions", RouteAccess.Keys, ("POST", CreateAsync)),
        itemRoute ??= new HttpRoute("/v1/sessions/{id}", RouteAccess.Keys, ("PUT", RenewAsync), ("DELETE", EndAsync)),
    ];

    private static async ValueTask<KevaFailure?> CreateAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, BodyRules);
        var text = request.Text("ttl");
        TimeSpan? timeToLive = null;
        return request.Failure
            ?? (text is null ? null : DurationParser.Read("ttl", text, SessionService.MaxTimeToLive, out timeToLive))
            ?? await SendAsync(exchange, await exchange.Services.Sessions.CreateAsync(timeToLive));
    }

    private async ValueTask<KevaFailure?> RenewAsync(HttpExchange exchange) =>
        ReadSession(exchange, out var session) ?? await SendAsync(exchange, await exchange.Services.Sessions.RenewAsync(session));

    private async ValueTask<KevaFailure?> EndAsync(HttpExchange exchange)
    {
        if ((ReadSession(exchange, out var session) ?? await exchange.Services.Sessions.EndAsync(session)) is { } failure)
        {
            return failure;
        }

        AfterHeader.SetMainRevision(exchange);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        return null;
    }

    private KevaFailure? ReadSession(HttpExchange exchange, out UInt128 session)
    {
        BodyReader.LeaveUnread(exchange);
        session = UInt128.Zero;
        return ReadParameters.RefuseAny(exchange.Target.Query)
            ?? SessionIdText.Read(itemRoute!.ParameterIn(exchange.Target.Path), out session);
    }

    private static async ValueTask<KevaFailure?> SendAsync(HttpExchange exchange, SessionOutcome outcome)
    {
        if (outcome.Error is null)
        {
            var json = exchange.StartJson();
            json.WriteStartObject();
            json.WriteString("id"u8, SessionIdText.Format(outcome.Session));
            json.WriteNumber("ttl"u8, (long)outcome.TimeToLive.TotalMilliseconds / 1000m);
            json.WriteEndObject();
            await exchange.SendJsonAsync();
        }

        return outcome.Error;
    }
}
