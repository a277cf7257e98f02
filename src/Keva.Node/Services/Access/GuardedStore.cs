using System.Collections.Immutable;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Batches;
using Keva.Store.Commands;

namespace Keva.Node.Services.Access;

/// <summary>
/// Wraps the store, and allows only what the rights of one token permit. Only this class and <see cref="GuardedRanges"/> decide which keys
/// a token may read and write. To use a lock, a token needs the rights for the key that has the lock's name.
/// </summary>
internal sealed class GuardedStore(IKeyStore store, AccessToken token) : IKeyStore
{
    public ClusterView View => store.View;

    public Task<WriteOutcome> WriteAsync(WriteRequest request)
    {
        if (Authorize(request.Command) is { } refusal)
        {
            return Task.FromResult(WriteOutcome.Failed(refusal));
        }

        if (request.Command is WriteBatch batch)
        {
            request = request with { Command = batch.Skip(call => Authorize(call) is not null) };
        }

        return store.WriteAsync(request with { Caller = token.Name });
    }

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        MissingRight.ForKey(token, key.Span, isWrite: false) is { } refusal
            ? Task.FromResult(ReadOutcome.Failed(refusal, consistency))
            : store.GetAsync(key, consistency);

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        AuthorizePrefix(range.Prefix.Span) is { } refusal
            ? Task.FromResult(new ListOutcome { Error = refusal, Served = consistency })
            : store.ListAsync(range, consistency);

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        AuthorizePrefix(prefix.Span) is { } refusal
            ? Task.FromResult(KeyWatch.Refused(refusal))
            : store.WatchAsync(prefix, since, cancellation);

    public Task<KeyWatch> WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
        MissingRight.ForKey(token, key.Span, isWrite: false) is { } refusal
            ? Task.FromResult(KeyWatch.Refused(refusal))
            : store.WatchKeyAsync(key, since, cancellation);

    private KevaFailure? Authorize(ICommand command) => command switch
    {
        SetCommand set => MissingRight.ForKey(token, set.Key.Span, isWrite: true),
        DeleteCommand delete => MissingRight.ForKey(token, delete.Key.Span, isWrite: true),
        Transaction transaction => Authorize(transaction),

        // Even a batch in which no call runs leaves an idempotency record.
        WriteBatch batch => token.Rights.IsWriter ? null : MissingRight.ForKey(token, batch.FirstKey.Span, isWrite: true),
        _ => MissingRight.Named(token, "admin"),
    };

    private KevaFailure? Authorize(Transaction transaction)
    {
        // Check the steps of both branches, because only the store can tell whether the conditions hold.
        if ((Authorize(transaction.Then) ?? Authorize(transaction.Else)) is { } missing)
        {
            return missing;
        }

        // The conditions come last: a refusal should name the right to write a key, which includes the right to read it.
        foreach (var condition in transaction.If)
        {
            if (Authorize(condition.Key.Span, isWrite: false) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    private KevaFailure? Authorize(ImmutableArray<TransactionStep> steps)
    {
        foreach (var step in steps)
        {
            if (Authorize(step) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    private KevaFailure? Authorize(in TransactionStep step) => step.Form switch
    {
        { Target: StepTarget.Prefix, OnlyReads: true } => AuthorizePrefix(step.Key.Span),
        { Target: StepTarget.Prefix } => MissingRight.ForPrefix(token, step.Key.Span, isWrite: true),
        var form => Authorize(step.Key.Span, isWrite: !form.OnlyReads),
    };

    private KevaFailure? Authorize(ReadOnlySpan<byte> key, bool isWrite)
    {
        if (SystemKeys.IsQueue(key, out var name))
        {
            key = name;
        }
        else if (SystemKeys.IsSession(key, out _) || SystemKeys.IsSessionDetail(key, out _) || SystemKeys.IsAnswer(key))
        {
            // Session ids and idempotency keys are secrets. So a client that knows a session id or an idempotency key may access the record
            // stored under it, provided that the client's token may write at least one key.
            return token.Rights.IsWriter ? null : MissingRight.Named(token, "write:");
        }

        return MissingRight.ForKey(token, key, isWrite);
    }

    private KevaFailure? AuthorizePrefix(ReadOnlySpan<byte> prefix) =>
        SystemKeys.IsQueue(prefix, out var name) ? Authorize(name, isWrite: false) : MissingRight.ForPrefix(token, prefix, isWrite: false);
}
