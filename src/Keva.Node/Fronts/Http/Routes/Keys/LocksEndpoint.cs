using Keva.Node.Access;
using Keva.Node.Fronts.Http.Requests;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Platform.Security;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Fronts.Http.Routes.Keys;

/// <summary><c>/v1/locks/{name}</c>: POST acquires a lock for a session, DELETE releases it.</summary>
internal sealed class LocksEndpoint
{
    private static readonly JsonBodyRules BodyRules = new(64 * 1024) { MayBeEmpty = true };

    private readonly KevaHttpOptions options;

    public LocksEndpoint(KevaHttpOptions options)
    {
        this.options = options;
        Route = new HttpRoute("/v1/locks/{name}", RouteAccess.Keys, ("POST", AcquireAsync), ("DELETE", ReleaseAsync));
    }

    public HttpRoute Route { get; }

    private async ValueTask<KevaFailure?> AcquireAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, BodyRules);
        var sessionText = request.Text("session");
        var waitText = request.Text("wait");
        var session = UInt128.Zero;
        TimeSpan? wait = null;
        var keepsPlace = false;
        var failure = request.Failure ?? SessionIdText.Read(sessionText, out session);
        failure ??= ReadPlace(exchange, out keepsPlace);
        failure ??= waitText is { } text ? DurationParser.Read("wait", text, DurationParser.MaxWait, out wait) : null;
        if (failure is not null
            || !KeyDecoder.TryDecode(Route.ParameterIn(exchange.Target.Path), options.MaxKeyBytes, out var name, out failure))
        {
            return failure;
        }

        exchange.BeginWait();
        var outcome = await exchange.Services.Locks.AcquireAsync(name, session, wait ?? TimeSpan.Zero, keepsPlace, exchange.Aborted);
        exchange.EndWait();
        if (outcome.Error is { } error)
        {
            return error with { Holder = TextOf(outcome.Holder, exchange.Token) };
        }

        AfterHeader.SetMainRevision(exchange);
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteNumber("fence"u8, outcome.Fence);
        json.WriteEndObject();
        await exchange.SendJsonAsync();
        return null;
    }

    private async ValueTask<KevaFailure?> ReleaseAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var failure = ReadSession(exchange, out var session);
        if (failure is not null
            || !KeyDecoder.TryDecode(Route.ParameterIn(exchange.Target.Path), options.MaxKeyBytes, out var name, out failure))
        {
            return failure;
        }

        var outcome = await exchange.Services.Locks.ReleaseAsync(name, session);
        if (outcome.Error is { } error)
        {
            return error;
        }

        AfterHeader.SetMainRevision(exchange);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        return null;
    }

    // Anybody who knows a session's id can end the session, and with it all of its keys and locks. If the cluster uses tokens, only
    // operators are shown the id of the session that holds the lock. Other clients get a hash of the id.
    private static string? TextOf(UInt128 holder, AccessToken? requester)
    {
        if (holder == UInt128.Zero)
        {
            return null;
        }

        return requester is null or { Rights.MayOperate: true } ? SessionIdText.Format(holder) : SessionIdText.HashOf(holder);
    }

    private static KevaFailure? ReadPlace(HttpExchange exchange, out bool keepsPlace)
    {
        var given = exchange.RequestHeaders[KevaHeaders.LockPlace];
        keepsPlace = given.Count > 0;
        return !keepsPlace || given == KevaHeaders.Keep
            ? null
            : new KevaFailure(KevaError.BadRequest, $"The header '{KevaHeaders.LockPlace}' must be '{KevaHeaders.Keep}' or be left out.");
    }

    private static KevaFailure? ReadSession(HttpExchange exchange, out UInt128 session)
    {
        session = UInt128.Zero;
        var query = exchange.Target.Query;
        KevaFailure? failure = null;
        while (failure is null && ReadParameters.TryTake(ref query, out var name, out var value))
        {
            if (name is not "session")
            {
                return new KevaFailure(
                    KevaError.BadRequest,
                    $"There is no query parameter '{ReadParameters.Truncate(name)}'; the release of a lock takes 'session'.");
            }

            failure = session != UInt128.Zero ? ReadParameters.GivenTwice("session") : SessionIdText.Read(value, out session);
        }

        return failure
            ?? (session == UInt128.Zero
                ? new KevaFailure(KevaError.BadRequest, "To release a lock, send ?session= with the session that holds the lock.")
                : null);
    }
}
