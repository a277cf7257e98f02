using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Keva.Api;
using Keva.Node.Base.Text;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Keva.Node.Services.Keys;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Http.Routes.Keys;

/// <summary><c>/v1/locks</c>: GET shows locks, POST acquires one for a session, and DELETE releases it or revokes its holder.</summary>
internal sealed class LocksEndpoint
{
    public const string Path = "/v1/locks";

    private static readonly JsonBodyRules BodyRules = new(64 * 1024) { MayBeEmpty = true };

    private readonly KevaHttpOptions options;
    private readonly ILogger logger;

    public LocksEndpoint(KevaHttpOptions options, ILogger logger)
    {
        this.options = options;
        this.logger = logger;
        Route = new HttpRoute(Path + "/{name}", RouteAccess.Keys, ("GET", ShowAsync), ("POST", AcquireAsync), ("DELETE", DeleteAsync));
    }

    public IEnumerable<HttpRoute> Routes => [new(Path, RouteAccess.Keys, ("GET", ListAsync)), Route];

    private HttpRoute Route { get; }

    private static async ValueTask<KevaFailure?> ListAsync(HttpExchange exchange)
    {
        if (!UrlParameters.TryParse(exchange.Target.Query, ["prefix", "after"], out var parameters, out var failure))
        {
            return failure;
        }

        var (error, page) = await exchange.Services.LockDirectory.ListAsync(
            Encoding.UTF8.GetBytes(parameters.Last("prefix") ?? ""), Encoding.UTF8.GetBytes(parameters.Last("after") ?? ""));
        return error ?? await SendAsync(exchange, page!, ApiJson.Default.LocksModel);
    }

    private async ValueTask<KevaFailure?> ShowAsync(HttpExchange exchange)
    {
        var failure = ReadParameters.RefuseAny(exchange.Target.Query);
        if (failure is not null
            || !KeyDecoder.TryDecode(Route.ParameterIn(exchange.Target.Path), options.MaxKeyBytes, out var name, out failure))
        {
            return failure;
        }

        var (error, found) = await exchange.Services.LockDirectory.FindAsync(name);
        return error ?? await SendAsync(exchange, found!, ApiJson.Default.LockModel);
    }

    private async ValueTask<KevaFailure?> AcquireAsync(HttpExchange exchange)
    {
        var request = await JsonRequest.ReadAsync(exchange, BodyRules);
        var sessionText = request.Text("session");
        var waitText = request.Text("wait");
        var session = UInt128.Zero;
        TimeSpan? wait = null;
        var keepsPlace = false;
        byte[]? holder = null;
        var failure = request.Failure ?? SessionIdText.Read(sessionText, out session);
        failure ??= ReadPlace(exchange, out keepsPlace) ?? ReadHolder(exchange, out holder);
        failure ??= waitText is { } text ? DurationParser.Read("wait", text, DurationParser.MaxWait, out wait) : null;
        if (failure is not null
            || !KeyDecoder.TryDecode(Route.ParameterIn(exchange.Target.Path), options.MaxKeyBytes, out var name, out failure))
        {
            return failure;
        }

        exchange.BeginWait();
        var outcome = await exchange.Services.Locks.AcquireAsync(
            name, session, wait ?? TimeSpan.Zero, keepsPlace, holder!, exchange.Aborted);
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

    private async ValueTask<KevaFailure?> DeleteAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var failure = ReadSessionOrFence(exchange, out var session, out var fence);
        if (failure is not null
            || !KeyDecoder.TryDecode(Route.ParameterIn(exchange.Target.Path), options.MaxKeyBytes, out var name, out failure))
        {
            return failure;
        }

        var error = fence > 0
            ? await RevokeAsync(exchange, name, fence)
            : (await exchange.Services.Locks.ReleaseAsync(name, session)).Error;
        if (error is not null)
        {
            return error;
        }

        AfterHeader.SetMainRevision(exchange);
        await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        return null;
    }

    private async Task<KevaFailure?> RevokeAsync(HttpExchange exchange, byte[] name, long fence)
    {
        var caller = exchange.Token is { IsAnonymous: false } token ? token.Name : $"somebody without a token at {exchange.ClientAddress}";
        var error = await exchange.Services.LockDirectory.RevokeAsync(name, fence);
        if (error is null)
        {
            var printable = PrintableText.Sanitize(Encoding.UTF8.GetString(name));
            AccessLog.HolderRevoked(logger, printable, fence, caller);
        }

        return error;
    }

    private static async ValueTask<KevaFailure?> SendAsync<T>(HttpExchange exchange, T answer, JsonTypeInfo<T> type)
    {
        JsonSerializer.Serialize(exchange.StartJson(), answer, type);
        await exchange.SendReadJsonAsync();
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

    private static KevaFailure? ReadHolder(HttpExchange exchange, out byte[]? holder)
    {
        var given = exchange.RequestHeaders[KevaHeaders.LockHolder].ToString();
        return KeyDecoder.TryDecodePart(given, "holder", RequestRules.MaxHolderNameBytes, out holder, out _)
            ? null
            : new KevaFailure(
                KevaError.BadRequest,
                $"The header '{KevaHeaders.LockHolder}' must be at most {RequestRules.MaxHolderNameBytes} bytes of UTF-8, "
                + "percent-encoded like a key.");
    }

    private static KevaFailure? ReadSessionOrFence(HttpExchange exchange, out UInt128 session, out long fence)
    {
        (session, fence) = (UInt128.Zero, 0);
        if (!UrlParameters.TryParse(exchange.Target.Query, ["session", "fence"], out var parameters, out var failure))
        {
            return failure;
        }

        return (parameters.All("session").ToArray(), parameters.All("fence").ToArray()) switch
        {
            ([var id], []) => SessionIdText.Read(id, out session),
            ([], [var digits]) when long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out fence) && fence > 0 => null,
            _ => new KevaFailure(
                KevaError.BadRequest,
                "To release a lock, send ?session= with the session that holds the lock. To revoke its holder, send only ?fence= with "
                + "the holder's fence."),
        };
    }
}
