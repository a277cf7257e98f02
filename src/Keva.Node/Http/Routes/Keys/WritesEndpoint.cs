using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Store.Batches;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Keys;

/// <summary><c>POST /v1/storage/writes</c>: runs a <see cref="WriteBatch"/> of the .NET client. Request and answer are binary.</summary>
internal sealed class WritesEndpoint(KevaHttpOptions options)
{
    public const string Path = "/v1/storage/writes";

    private static readonly KevaFailure LacksIdempotencyKey =
        new(KevaError.BadRequest, "This request needs an Idempotency-Key; nothing was done.");

    private static readonly KevaFailure Unreadable = new(
        KevaError.BadRequest,
        "The body is no batch in the binary form of the .NET client; nothing was done. For JSON, use /v1/storage/batch.");

    private static readonly KevaFailure TooLarge = new(
        KevaError.ValueTooLarge,
        $"The batch is longer than the {WriteBatchCodec.MaxBytes} bytes that are allowed.",
        WriteBatchCodec.MaxBytes);

    private readonly WriteRouting routing = options.Settings.ForwardWrites ? WriteRouting.Forward : WriteRouting.LeaderOnly;

    public async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (CheckHeaders(exchange) is { } failure)
        {
            BodyReader.LeaveUnread(exchange);
            return failure;
        }

        var body = await BodyReader.ReadAsync(exchange, WriteBatchCodec.MaxBytes, TooLarge);
        if (body.Failure is not null)
        {
            return body.Failure;
        }

        if (WriteBatchCodec.Decode(body.Bytes) is not { } calls)
        {
            return Unreadable;
        }

        var batch = calls with { IdempotencyKey = IdempotencyKeys.ReadKey(exchange.RequestHeaders) };
        var outcome = await exchange.Store.WriteAsync(new WriteRequest(batch, routing));
        exchange.SetSpaceLeader(outcome.SpaceLeader);
        if (outcome.Error is { } error)
        {
            return error;
        }

        // The client sends the other calls again, and they count then.
        var answer = outcome.Transaction!.Steps[0].Value;
        exchange.Calls = BatchAnswer.CountRun(answer.Span, batch.Calls.Length);
        exchange.SetRevision(outcome.Revision);
        await exchange.SendAsync(StatusCodes.Status200OK, KevaHeaders.OctetStream, answer);
        return null;
    }

    private static KevaFailure? CheckHeaders(HttpExchange exchange)
    {
        var headers = exchange.RequestHeaders;
        return ReadParameters.RefuseAny(exchange.Target.Query)
            ?? WritePreconditions.Check(headers)
            ?? (headers.ContainsKey(KevaHeaders.IdempotencyKey) ? IdempotencyKeys.Check(headers) : LacksIdempotencyKey);
    }
}
