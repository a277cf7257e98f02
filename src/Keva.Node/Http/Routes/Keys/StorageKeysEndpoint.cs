using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Store.Commands;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// <c>/v1/storage/keys</c>: GET returns a page of keys, optionally with their values. DELETE deletes all keys with a prefix.
/// </summary>
internal sealed class StorageKeysEndpoint(KevaHttpOptions options)
{
    private static readonly KevaFailure NoPrefix = new(
        KevaError.BadRequest, "The deletion of keys needs a 'prefix' that is not empty; nothing was done.");

    private static readonly KevaFailure InvalidKeepMoment = new(KevaError.BadRequest, "The header Keva-Keep-Moment is true or false.");

    private readonly WriteRouting routing = options.Settings.ForwardWrites ? WriteRouting.Forward : WriteRouting.LeaderOnly;

    public HttpRoute Route => new("/v1/storage/keys", RouteAccess.Keys, ("GET", ListAsync), ("DELETE", DeleteAsync));

    private async ValueTask DeleteAsync(HttpExchange exchange)
    {
        BodyReader.LeaveUnread(exchange);
        if ((FindPrefix(exchange.Target.Query, out var prefix, out var isAtomic)
            ?? WritePreconditions.Check(exchange.RequestHeaders)
            ?? IdempotencyKeys.Check(exchange.RequestHeaders)) is { } failure)
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        var deletion =
            Transaction.Of(TransactionStep.DeletePrefix(prefix)) with { IdempotencyKey = IdempotencyKeys.ReadKey(exchange.RequestHeaders) };
        var atomicity = isAtomic == false ? Atomicity.None : Atomicity.Always;
        var outcome = await exchange.Store.WriteAsync(new WriteRequest(deletion, routing) { Atomicity = atomicity });
        exchange.SetSpaceLeader(outcome.SpaceLeader);
        if (outcome.Error is { } error)
        {
            await exchange.SendErrorAsync(error, exchange.Leader);
            return;
        }

        exchange.SetRevision(outcome.Revision);
        var json = exchange.StartJson();
        json.WriteStartObject();
        json.WriteNumber("deleted"u8, outcome.Transaction!.Deleted);
        json.WriteNumber("revision"u8, outcome.Revision);
        json.WriteEndObject();
        await exchange.SendJsonAsync();
    }

    // The prefix must not be empty. Otherwise an unset variable in a script could delete all keys.
    private KevaFailure? FindPrefix(ReadOnlySpan<char> query, out byte[]? prefix, out bool? isAtomic)
    {
        prefix = null;
        isAtomic = null;
        while (ReadParameters.TryTake(ref query, out var name, out var value))
        {
            if (name is "atomic")
            {
                if (ListParameters.SetSwitch("atomic", value, ref isAtomic) is { } wrong)
                {
                    return wrong;
                }

                continue;
            }

            if (name is not "prefix")
            {
                return new KevaFailure(
                    KevaError.BadRequest,
                    $"There is no query parameter '{ReadParameters.Truncate(name)}'; the deletion of keys takes 'prefix' and 'atomic'.");
            }

            if (prefix is not null)
            {
                return ReadParameters.GivenTwice("prefix");
            }

            if (!KeyDecoder.TryDecodePart(value, "prefix", options.MaxKeyBytes, out prefix, out var failure))
            {
                return failure;
            }
        }

        return prefix is { Length: > 0 } ? null : NoPrefix;
    }

    private async ValueTask ListAsync(HttpExchange exchange)
    {
        if (!ListParameters.TryParse(exchange.Target.Query, options.MaxKeyBytes, out var range, out var consistency, out var failure))
        {
            await exchange.SendErrorAsync(failure);
            return;
        }

        var keepsMoment = exchange.RequestHeaders[KevaHeaders.KeepMoment].ToString();
        if (keepsMoment is not ("" or "true" or "false"))
        {
            await exchange.SendErrorAsync(InvalidKeepMoment);
            return;
        }

        await KeysJson.SendAsync(exchange, range with { KeepsMoment = keepsMoment == "true" }, consistency);
    }
}
