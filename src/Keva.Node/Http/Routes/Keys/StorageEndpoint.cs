using System.Globalization;
using System.Runtime.CompilerServices;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Keys;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Keys;

/// <summary><c>/v1/storage/key/{key}</c>: reads and writes one key. The body is the value, without any encoding.</summary>
/// <param name="limits">The longest key and the longest value.</param>
/// <param name="longPoll">Serves reads that wait for a change.</param>
internal sealed class StorageEndpoint(KevaHttpOptions limits, KeyLongPoll longPoll)
{
    public const string PathPrefix = "/v1/storage/key/";

    /// <summary>The path pattern under which this endpoint appears in the node's list of routes.</summary>
    public const string Route = PathPrefix + "{key}";

    /// <summary>The allowed HTTP methods, formatted for the <c>Allow</c> header.</summary>
    public const string Allow = "GET, HEAD, PUT, POST, PATCH, DELETE";

    /// <summary>
    /// No key has this revision. So a write that requires this revision changes nothing, and returns the revision that the key has.
    /// </summary>
    private const long NoRevision = long.MaxValue;

    private static readonly KevaFailure NothingToWaitFor = new(
        KevaError.BadRequest,
        """A read with 'wait' needs If-None-Match with the revision that the client knows ("7"; "0" for no such key).""");

    private static readonly KevaFailure NoTimeToLive = new(
        KevaError.BadRequest, "PATCH changes only the time to live of a key, and needs it as ?ttl=30s.");

    private readonly WriteRouting routing = limits.Settings.ForwardWrites ? WriteRouting.Forward : WriteRouting.LeaderOnly;
    private readonly KevaFailure valueTooLarge = KeyValueLimits.ValueTooLarge(limits.MaxValueBytes);

    public ValueTask HandleAsync(HttpExchange exchange) => exchange.Method switch
    {
        "GET" or "HEAD" => GetAsync(exchange),
        "PUT" or "POST" => SetAsync(exchange),
        "DELETE" => DeleteAsync(exchange),
        "PATCH" => TouchAsync(exchange),
        _ => RefuseMethod(exchange),
    };

    private static ValueTask RefuseMethod(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        return exchange.SendMethodNotAllowedAsync(Allow);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask GetAsync(HttpExchange exchange)
    {
        if (!TryDecodeKey(exchange, out var key, out var failure)
            || !ReadParameters.TryParse(exchange.Target.Query, out var consistency, out var wait, out failure))
        {
            await exchange.SendErrorAsync(failure!);
            return;
        }

        var outcome = await exchange.Store.GetAsync(key, consistency ?? ReadConsistency.Linearizable);
        if (outcome.Error is { } error)
        {
            await SendFailureAsync(exchange, error);
            return;
        }

        if (wait is { } timeout)
        {
            if (exchange.RequestHeaders.IfNoneMatch.Count == 0)
            {
                await exchange.SendErrorAsync(NothingToWaitFor);
                return;
            }

            exchange.BeginWait();
            outcome = await longPoll.WaitAsync(exchange, key, outcome, timeout);
            exchange.EndWait();
            if (outcome.Error is { } late)
            {
                await SendFailureAsync(exchange, late);
                return;
            }
        }

        if (!exchange.HasCapacityFor(outcome.Value.Length))
        {
            await exchange.SendErrorAsync(BodySender.Busy);
            return;
        }

        ReadHeaders.Add(exchange, outcome);
        if (!outcome.Found)
        {
            var isAwaited = wait is not null && KeyLongPoll.IsUnchanged(exchange, outcome);
            await exchange.SendStatusAsync(isAwaited ? StatusCodes.Status304NotModified : StatusCodes.Status204NoContent);
            return;
        }

        var tag = exchange.EntityTagOf(outcome.ModRevision);
        exchange.ResponseHeaders.ETag = tag;
        if (EntityTags.Matches(exchange.RequestHeaders.IfNoneMatch, tag))
        {
            await exchange.SendStatusAsync(StatusCodes.Status304NotModified);
            return;
        }

        await exchange.SendAsync(StatusCodes.Status200OK, KevaHeaders.OctetStream, outcome.Value);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SetAsync(HttpExchange exchange)
    {
        if (!TryReadWrite(exchange, out var key, out var options, out var failure))
        {
            BodyReader.LeaveUnread(exchange);
            await exchange.SendErrorAsync(failure!);
            return;
        }

        var body = await BodyReader.ReadAsync(exchange, limits.MaxValueBytes, valueTooLarge);
        if (body.Failure is not null)
        {
            await exchange.SendErrorAsync(body.Failure);
            return;
        }

        var outcome = options.IsPlain
            ? await exchange.Store.SetAsync(key, body.Bytes, routing)
            : await WriteAsync(exchange.Store, options, TransactionStep.Set(key, body.Bytes));
        exchange.SetSpaceLeader(outcome.SpaceLeader);
        await (outcome.Error is { } error ? SendFailureAsync(exchange, error) : SendRevisionAsync(exchange, outcome.Revision));
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask DeleteAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (!TryReadWrite(exchange, out var key, out var options, out var failure))
        {
            await exchange.SendErrorAsync(failure!);
            return;
        }

        var outcome = options.IsPlain
            ? await exchange.Store.DeleteAsync(key, routing)
            : await WriteAsync(exchange.Store, options, TransactionStep.Delete(key));
        exchange.SetSpaceLeader(outcome.SpaceLeader);
        if (outcome.Error is { } error)
        {
            await SendFailureAsync(exchange, error);
        }
        else if (outcome.Existed)
        {
            await SendRevisionAsync(exchange, outcome.Revision);
        }
        else
        {
            exchange.SetRevision(outcome.Revision);
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        }
    }

    // Changes only the time to live. The value and its revision stay the same.
    private async ValueTask TouchAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if (!TryReadWrite(exchange, out var key, out var options, out var failure)
            || (failure = options.TimeToLive > 0 && options.Session == UInt128.Zero ? null : NoTimeToLive) is not null)
        {
            await exchange.SendErrorAsync(failure!);
            return;
        }

        var outcome = await WriteAsync(exchange.Store, options with { TimeToLive = 0 }, TransactionStep.Touch(key, options.TimeToLive));
        exchange.SetSpaceLeader(outcome.SpaceLeader);
        if (outcome.Error is { } error)
        {
            await SendFailureAsync(exchange, error);
        }
        else if (outcome.Existed)
        {
            await SendRevisionAsync(exchange, outcome.Transaction!.Steps[0].ModRevision);
        }
        else
        {
            exchange.SetRevision(outcome.Revision);
            await exchange.SendStatusAsync(StatusCodes.Status204NoContent);
        }
    }

    private bool TryDecodeKey(HttpExchange exchange, out byte[]? key, out KevaFailure? failure) =>
        KeyDecoder.TryDecode(exchange.Target.Path[PathPrefix.Length..], limits.MaxKeyBytes, takesAnyBytes: true, out key, out failure);

    private bool TryReadWrite(HttpExchange exchange, out byte[]? key, out KeyWriteOptions options, out KevaFailure? failure)
    {
        options = default;
        return TryDecodeKey(exchange, out key, out failure)
            && (failure = KeyWriteOptions.TryRead(exchange.Method, exchange.Target.Query, exchange.RequestHeaders, key!, out options))
                is null;
    }

    private async ValueTask<WriteOutcome> WriteAsync(IKeyStore store, KeyWriteOptions options, TransactionStep step)
    {
        var wanted = options.Preconditions?.AsCondition(step.Key);
        Condition? guard = options.Preconditions is null ? null : wanted ?? Condition.RevisionIs(step.Key, NoRevision);
        while (true)
        {
            var transaction = options.ToTransaction(step, guard);
            var outcome = step.Kind == StepKind.Delete && !transaction.IdempotencyKey.IsEmpty
                ? await DeleteWithoutValue.RunAsync(store, transaction, routing)
                : await store.TransactAsync(transaction, routing);
            if (outcome.Error is not null)
            {
                return outcome;
            }

            var (succeeded, steps, _) = outcome.Transaction!;
            if (succeeded)
            {
                return outcome with { Existed = !steps[0].IsNone };
            }

            var revision = steps[0].IsNone ? 0 : steps[0].ModRevision;
            if (!options.Preconditions!.AreMetBy(revision))
            {
                return outcome with { Error = Refusal(wanted, revision) };
            }

            // The client accepts several revisions, and the key has one of them. Write only if the key still has this revision.
            guard = Condition.RevisionIs(step.Key, revision);
        }
    }

    private static KevaFailure Refusal(Condition? wanted, long revision)
    {
        var found = revision == 0
            ? "There is no such key"
            : string.Create(CultureInfo.InvariantCulture, $"The key's revision is {revision}");
        var other = wanted is { Kind: ConditionKind.RevisionIs, Revision: > 0 and var one }
            ? string.Create(CultureInfo.InvariantCulture, $", not {one}")
            : "";
        return new KevaFailure(KevaError.PreconditionFailed, $"{found}{other}; nothing was done.") { Revision = revision };
    }

    private static ValueTask SendFailureAsync(HttpExchange exchange, KevaFailure failure) =>
        exchange.SendErrorAsync(failure, exchange.Leader);

    private static ValueTask SendRevisionAsync(HttpExchange exchange, long revision)
    {
        exchange.SetRevision(revision);
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteNumber("revision"u8, revision);
        json.WriteEndObject();
        return exchange.SendJsonAsync();
    }
}
