using System.Runtime.CompilerServices;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Keys;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// <c>POST /</c>: runs a command that is given as JSON. If a write carries no access token and this node is not the leader, the node
/// redirects the client to the leader.
/// </summary>
internal sealed class CommandEndpoint(KevaHttpOptions options)
{
    private static readonly KevaFailure ConsistencyOfWrite = new(
        KevaError.BadRequest,
        "The query parameter 'consistency' is for a get; a write is always durable on a majority.");

    private readonly KevaFailure bodyTooLarge = KeyValueLimits.ValueTooLarge(options.MaxValueBytes);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask HandleAsync(HttpExchange exchange)
    {
        var accepted = ReadParameters.TryParse(exchange.Target.Query, out var consistency, out var failure);
        if (!accepted || (failure = CheckHeaders(exchange)) is not null)
        {
            BodyReader.LeaveUnread(exchange);
            await exchange.SendErrorAsync(failure!);
            return;
        }

        var body = await BodyReader.ReadAsync(exchange, options.MaxJsonBytes, bodyTooLarge);
        failure = body.Failure;
        if (failure is null
            && JsonCommandParser.TryParse(body.Bytes, options.MaxKeyBytes, options.MaxValueBytes, out var command, out failure))
        {
            exchange.OnlyReads = command.Verb is CommandVerb.Get or CommandVerb.List;
            await ExecuteAsync(exchange, command, consistency);
            return;
        }

        await exchange.SendErrorAsync(failure!);
    }

    private ValueTask ExecuteAsync(HttpExchange exchange, JsonCommand command, ReadConsistency? consistency) => command.Verb switch
    {
        CommandVerb.Get => GetAsync(exchange, command, consistency ?? ReadConsistency.Linearizable),
        CommandVerb.List =>
            KeysJson.SendAsync(exchange, new KeyRange { Prefix = command.Key }, consistency ?? ReadConsistency.Linearizable),
        _ when consistency is not null => exchange.SendErrorAsync(ConsistencyOfWrite),
        _ => WriteAsync(exchange, command),
    };

    private async ValueTask GetAsync(HttpExchange exchange, JsonCommand command, ReadConsistency consistency)
    {
        var outcome = await exchange.Store.GetAsync(command.Key, consistency);
        if (outcome.Error is { } error)
        {
            await SendFailureAsync(exchange, error);
            return;
        }

        ReadHeaders.Add(exchange, outcome);
        if (!outcome.Found)
        {
            await SendNoSuchKeyAsync(exchange);
            return;
        }

        WriteValue(exchange, outcome.Value);
        await exchange.SendReadJsonAsync();
    }

    private async ValueTask WriteAsync(HttpExchange exchange, JsonCommand command)
    {
        if (!AfterHeader.TryApply(exchange) && await AfterHeader.ApplyAsync(exchange) is { } refusal)
        {
            await exchange.SendErrorAsync(refusal);
            return;
        }

        var outcome = await WriteAsync(exchange, command, IdempotencyKeys.ReadKey(exchange.RequestHeaders));
        exchange.SetSpaceLeader(outcome.SpaceLeader);
        if (outcome.Error is { } error)
        {
            await SendFailureAsync(exchange, error);
            return;
        }

        exchange.SetRevision(outcome.Revision);
        if (command.Verb != CommandVerb.Set && outcome.Transaction is { LacksValues: true })
        {
            await exchange.SendErrorAsync(TransactionRefusals.LacksValues);
            return;
        }

        var sending = (command.Verb, outcome) switch
        {
            (CommandVerb.Set, _) => SendValueAsync(exchange, command.Value),
            (_, { Transaction.Steps: [.., { IsNone: false } last] }) => SendValueAsync(exchange, last.Value),
            (_, { Transaction: null, Existed: true }) => SendValueAsync(exchange, outcome.Previous),
            _ => SendNoSuchKeyAsync(exchange),
        };
        await sending;
    }

    // Clients drop their access token when they follow a redirect to another address, so the leader would refuse the request. So forward a
    // request that has a token to the leader, instead of redirecting the client.
    private static WriteRouting RoutingOf(HttpExchange exchange) =>
        exchange.Token is null or { IsAnonymous: true } ? WriteRouting.LeaderOnly : WriteRouting.Forward;

    // Most writes have no time to live and no idempotency key. They are not wrapped in a transaction, because a transaction costs more.
    private static Task<WriteOutcome> WriteAsync(HttpExchange exchange, JsonCommand command, ReadOnlyMemory<byte> idempotencyKey) =>
        command switch
        {
            { Verb: CommandVerb.Set, TimeToLive: 0, KeepsLifetime: false } when idempotencyKey.IsEmpty =>
                exchange.Store.SetAsync(command.Key, command.Value, RoutingOf(exchange)),
            { Verb: CommandVerb.Delete } when idempotencyKey.IsEmpty => exchange.Store.DeleteAsync(command.Key, RoutingOf(exchange)),
            _ => exchange.Store.TransactAsync(ToTransaction(command, idempotencyKey), RoutingOf(exchange)),
        };

    // The answer contains the key's value, and so must the answer to a retry. The store keeps a value for retries only if a step of the
    // transaction returns that value. So if the command's own step returns no value, add a get step after it. A set needs no get step,
    // because its answer repeats the value from the request.
    private static Transaction ToTransaction(JsonCommand command, ReadOnlyMemory<byte> idempotencyKey)
    {
        var step = command.ToStep();
        var needsGet = !idempotencyKey.IsEmpty && command.Verb != CommandVerb.Set && step.Form.Answer == StepAnswer.Revision;
        return new Transaction([], needsGet ? [step, TransactionStep.Get(command.Key)] : [step], []) { IdempotencyKey = idempotencyKey };
    }

    private static ValueTask SendFailureAsync(HttpExchange exchange, KevaFailure failure) =>
        exchange.SendErrorAsync(failure, exchange.Leader, redirect: true);

    private static ValueTask SendNoSuchKeyAsync(HttpExchange exchange) =>
        exchange.SendErrorAsync(KevaError.NotFound, "There is no such key.");

    private static ValueTask SendValueAsync(HttpExchange exchange, ReadOnlyMemory<byte> value)
    {
        WriteValue(exchange, value);
        return exchange.SendJsonAsync();
    }

    private static void WriteValue(HttpExchange exchange, ReadOnlyMemory<byte> value)
    {
        var json = exchange.StartJson();
        json.WriteStartObject();
        exchange.Body.WriteStoredValue(value);
        json.WriteEndObject();
    }

    private static KevaFailure? CheckHeaders(HttpExchange exchange) =>
        JsonMediaType.Check(exchange.RequestHeaders)
        ?? WritePreconditions.Check(exchange.RequestHeaders)
        ?? IdempotencyKeys.Check(exchange.RequestHeaders);
}
