using System.Buffers.Binary;
using System.Security.Cryptography;
using Keva.Node.Access;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Gateway.Http;

/// <summary>
/// <c>/v1/sessions</c>: creates, renews and ends sessions. If a client fails to renew its session, the session ends, and the store deletes
/// the session's keys and releases the session's locks.
/// </summary>
internal sealed class SessionsEndpoint(KevaHttpOptions options)
{
    /// <summary>A session with a shorter time to live could expire while its renewal waits for a new leader.</summary>
    private static readonly TimeSpan ShortestTimeToLive = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LongestTimeToLive = TimeSpan.FromDays(1);
    private static readonly TimeSpan DefaultTimeToLive = TimeSpan.FromSeconds(15);

    private static readonly KevaFailure NoSuchSession = new(KevaError.NotFound, "There is no such session, or it has ended.");

    private readonly WriteRouting routing = options.Settings.ForwardWrites ? WriteRouting.Forward : WriteRouting.LeaderOnly;
    private HttpRoute? one;

    public IEnumerable<HttpRoute> Routes =>
    [
        new("/v1/sessions", RouteAccess.Keys, ("POST", CreateAsync)),
        one ??= new HttpRoute("/v1/sessions/{id}", RouteAccess.Keys, ("PUT", RenewAsync), ("DELETE", EndAsync)),
    ];

    private async ValueTask CreateAsync(HttpExchange exchange)
    {
        var (values, failure) = await JsonFields.ReadAsync(exchange, "ttl");
        TimeSpan? given = null;
        failure ??= ReadParameters.RefuseAny(exchange.Target.Query)
            ?? (values[0] is { } text ? TimeText.Read("ttl", text, LongestTimeToLive, out given) : null);
        if (failure is null && given < ShortestTimeToLive)
        {
            failure = new KevaFailure(
                KevaError.BadRequest, "The 'ttl' of a session must be at least 2s, so that the session outlasts a change of leadership.");
        }

        if (failure is not null)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        var session = BinaryPrimitives.ReadUInt128LittleEndian(RandomNumberGenerator.GetBytes(16));
        var timeToLive = (long)(given ?? DefaultTimeToLive).TotalMilliseconds;
        var value = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(value, timeToLive);
        var outcome = await exchange.Store.TransactAsync(
            Transaction.Of(TransactionStep.Set(SystemKeys.Session(session), value) with { TimeToLive = timeToLive }), routing);
        await (outcome.Error is { } error
            ? exchange.SendErrorAsync(error, exchange.Store.View.LeaderMember)
            : SendAsync(exchange, session, timeToLive));
    }

    private async ValueTask RenewAsync(HttpExchange exchange)
    {
        if (await ReadSessionAsync(exchange) is not { } session)
        {
            return;
        }

        var outcome = await exchange.Store.TransactAsync(
            Transaction.Of(TransactionStep.Touch(SystemKeys.Session(session), timeToLive: 0)), routing);
        if (outcome.Error is { } error)
        {
            await exchange.SendErrorAsync(error, exchange.Store.View.LeaderMember);
            return;
        }

        var record = outcome.Transaction!.Steps[0];
        await (record.IsNone
            ? exchange.SendErrorAsync(NoSuchSession)
            : SendAsync(exchange, session, BinaryPrimitives.ReadInt64LittleEndian(record.Value.Span)));
    }

    private async ValueTask EndAsync(HttpExchange exchange)
    {
        if (await ReadSessionAsync(exchange) is not { } session)
        {
            return;
        }

        var outcome = await exchange.Store.TransactAsync(Transaction.Of(TransactionStep.Delete(SystemKeys.Session(session))), routing);
        await (outcome.Error is { } error
            ? exchange.SendErrorAsync(error, exchange.Store.View.LeaderMember)
            : exchange.SendStatusAsync(StatusCodes.Status204NoContent));
    }

    private async ValueTask<UInt128?> ReadSessionAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        var session = UInt128.Zero;
        if ((ReadParameters.RefuseAny(exchange.Target.Query) ?? SessionText.Read(one!.NameIn(exchange.Target.Path), out session))
            is { } failure)
        {
            await exchange.SendErrorAsync(failure);
            return null;
        }

        return session;
    }

    private static ValueTask SendAsync(HttpExchange exchange, UInt128 session, long timeToLive)
    {
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteString("id"u8, SessionText.Of(session));
        json.WriteNumber("ttl"u8, timeToLive / 1000m);
        json.WriteEndObject();
        return exchange.SendJsonAsync();
    }
}
