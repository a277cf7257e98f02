using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Store.Commands;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Keys;

/// <summary>
/// The options of a request that writes one key. The conditions and the idempotency key come from the headers. The time to live and the
/// session come from the query string.
/// </summary>
internal readonly record struct KeyWriteOptions
{
    private static readonly KevaFailure NotRepeatable = new(
        KevaError.BadRequest,
        "With an Idempotency-Key, If-Match takes one revision or *, and If-None-Match takes *; nothing was done.");

    /// <summary>The conditions for the write; null for none.</summary>
    public KeyPreconditions? Preconditions { get; init; }

    /// <summary>The key expires after this many milliseconds; 0 for never.</summary>
    public long TimeToLive { get; init; }

    /// <inheritdoc cref="TransactionStep.KeepsLifetime"/>
    public bool KeepsLifetime { get; init; }

    /// <summary>The key is deleted when this session ends; 0 for no session.</summary>
    public UInt128 Session { get; init; }

    public ReadOnlyMemory<byte> IdempotencyKey { get; init; }

    /// <summary>Whether the write has none of these options.</summary>
    public bool IsPlain =>
        Preconditions is null && TimeToLive == 0 && !KeepsLifetime && Session == UInt128.Zero && IdempotencyKey.IsEmpty;

    /// <returns>An error, or null.</returns>
    public static KevaFailure? TryRead(
        string method, ReadOnlySpan<char> query, IHeaderDictionary headers, ReadOnlyMemory<byte> key, out KeyWriteOptions options)
    {
        options = default;
        TimeSpan? timeToLive = null;
        var keepsLifetime = false;
        var session = UInt128.Zero;
        while (ReadParameters.TryTake(ref query, out var name, out var value))
        {
            var isKeep = name is "ttl" && value is DurationParser.Keep;
            var failure = name switch
            {
                _ when method == "DELETE" =>
                    new KevaFailure(KevaError.BadRequest, $"This request takes no query parameter '{ReadParameters.Truncate(name)}'."),
                "ttl" when timeToLive is not null || keepsLifetime => ReadParameters.GivenTwice("ttl"),
                "ttl" when isKeep => null,
                "ttl" => DurationParser.ReadEscaped("ttl", value, DurationParser.MaxTimeToLive, out timeToLive),
                "session" when session != UInt128.Zero => ReadParameters.GivenTwice("session"),
                "session" => SessionIdText.Read(value, out session),
                _ => new KevaFailure(
                    KevaError.BadRequest,
                    $"There is no query parameter '{ReadParameters.Truncate(name)}'; a write takes 'ttl' and 'session'."),
            };
            if (failure is not null)
            {
                return failure;
            }

            keepsLifetime |= isKeep;
        }

        var refusal = KeyPreconditions.TryRead(headers, out var preconditions)
            ?? WritePreconditions.CheckOthers(headers)
            ?? IdempotencyKeys.Check(headers);
        options = new KeyWriteOptions
        {
            Preconditions = preconditions,
            TimeToLive = (long)(timeToLive?.TotalMilliseconds ?? 0),
            KeepsLifetime = keepsLifetime,
            Session = session,
            IdempotencyKey = refusal is null ? IdempotencyKeys.ReadKey(headers) : default,
        };

        // For each idempotency key, the store keeps the answer to only one transaction. So refuse a write with an idempotency key if
        // checking its preconditions would take several transactions.
        return refusal
            ?? (!options.IdempotencyKey.IsEmpty && preconditions is not null && preconditions.AsCondition(key) is null
                ? NotRepeatable
                : null);
    }

    /// <param name="step">The write.</param>
    /// <param name="guard">The condition for the write; null for none.</param>
    public Transaction ToTransaction(TransactionStep step, Condition? guard)
    {
        step = step.Kind == StepKind.Set ? step with { TimeToLive = TimeToLive, KeepsLifetime = KeepsLifetime, Session = Session } : step;
        return (guard is { } condition ? Transaction.Guarded(condition, step) : Transaction.Of(step)) with
        {
            IdempotencyKey = IdempotencyKey,
        };
    }
}
