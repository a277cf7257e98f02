using System.Text;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;
using Keva.Store;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// Reads two request headers. <c>Idempotency-Key</c> makes it safe to retry a write. <c>Idempotency-Answered</c> lists the idempotency keys
/// of earlier writes that the client will not retry.
/// </summary>
internal static class IdempotencyKeys
{
    public const int MaxCharacters = 256;

    private const int MaxAnswered = 128;

    private static readonly KevaFailure InvalidKey = new(
        KevaError.BadRequest,
        $"An Idempotency-Key is one text of 1 to {MaxCharacters} characters, such as a new UUID for each write; nothing was done.");

    /// <summary>Returns an error if the idempotency key is invalid; otherwise null.</summary>
    public static KevaFailure? Check(IHeaderDictionary headers) =>
        headers[KevaHeaders.IdempotencyKey] is { Count: > 0 } given && (given.Count > 1 || given[0]!.Trim().Length is 0 or > MaxCharacters)
            ? InvalidKey
            : null;

    /// <summary>Returns the idempotency key; empty if there is none. Call <see cref="Check"/> first.</summary>
    public static ReadOnlyMemory<byte> ReadKey(IHeaderDictionary headers) =>
        headers[KevaHeaders.IdempotencyKey] is { Count: > 0 } given ? Encoding.UTF8.GetBytes(given[0]!.Trim()) : default;

    /// <summary>
    /// The store keeps the answers to writes in case a client retries. This method deletes the answers to the writes that the client will
    /// not retry. It does not wait for the deletion, and ignores invalid idempotency keys, because a stored answer that is not deleted
    /// expires anyway.
    /// </summary>
    public static void ForgetAnswered(HttpExchange exchange)
    {
        var given = exchange.RequestHeaders[KevaHeaders.IdempotencyAnswered];
        if (given.Count == 0)
        {
            return;
        }

        var steps = given.ToString().Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(text => text.Length <= MaxCharacters)
            .Take(MaxAnswered)
            .Select(text => TransactionStep.Delete(SystemKeys.Answer(Encoding.UTF8.GetBytes(text))));
        _ = exchange.Store.TransactAsync(new Transaction([], [.. steps], []));
    }
}
