using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Services.Access;
using Keva.Node.Services.Sessions;
using Keva.Store;
using Keva.Store.Batches;
using Keva.Store.Commands;
using Keva.Store.Versions;

namespace Keva.Node.Services.Keys;

/// <summary>Prepares a client's valid write for the log, and passes it on. The command gets its author.</summary>
internal sealed class WritePreparer(IKeyStore store)
{
    public DeletionLog? Deletions { get; init; }

    public RevokedSessions? Revoked { get; init; }

    public required Func<VersionRules> VersionRules { get; init; }

    public Task<WriteOutcome> WriteAsync(WriteRequest request) => request.Command switch
    {
        SetCommand set when HasVersions(set.Key) => WriteWithAuthorAsync(request, TransactionStep.Set(set.Key, set.Value)),
        DeleteCommand delete when HasVersions(delete.Key) => WriteWithAuthorAsync(request, TransactionStep.Delete(delete.Key)),
        Transaction transaction => TransactAsync(request, transaction),
        WriteBatch batch => store.WriteAsync(request with { Command = batch with { Author = AuthorOf(request) } }),
        _ => store.WriteAsync(request),
    };

    private static string AuthorOf(WriteRequest request) => request.Caller ?? "";

    private bool HasVersions(ReadOnlyMemory<byte> key) => VersionRules().Find(key.Span) is not null;

    /// <summary>Only a transaction has room for an author and a time. The outcome is that of a plain set or delete.</summary>
    private async Task<WriteOutcome> WriteWithAuthorAsync(WriteRequest request, TransactionStep step)
    {
        var outcome = await store.WriteAsync(request with { Command = Transaction.Of(step) with { Author = AuthorOf(request) } });
        var record = outcome.Transaction?.Steps is [var only] ? only : default;
        var hasDeleted = step.Kind == StepKind.Delete && !record.IsNone;
        return outcome with
        {
            Existed = hasDeleted || record is { IsNone: false, Version: > 1 },
            Previous = hasDeleted ? record.Value : default,
            Transaction = null,
        };
    }

    private Task<WriteOutcome> TransactAsync(WriteRequest request, Transaction transaction)
    {
        if (!transaction.IdempotencyKey.IsEmpty || VersionRules().Concern(transaction))
        {
            transaction = transaction with { Author = AuthorOf(request) };
            request = request with { Command = transaction };
        }

        var write = Revoked is not null && RevokedSessions.MayRefuse(transaction)
            ? TransactUnlessRevokedAsync(request, transaction)
            : TransactAdmittedAsync(request, transaction);
        return Deletions?.ObserveAsync(transaction, request.Caller, write) ?? write;
    }

    private async Task<WriteOutcome> TransactUnlessRevokedAsync(WriteRequest request, Transaction transaction)
    {
        if (await Revoked!.CheckAsync(transaction) is { } failure)
        {
            return WriteOutcome.Failed(failure);
        }

        return await TransactAdmittedAsync(request, transaction);
    }

    private Task<WriteOutcome> TransactAdmittedAsync(WriteRequest request, Transaction transaction)
    {
        var createsSession = transaction.Then is [{ Kind: StepKind.Set } only] && SystemKeys.IsSession(only.Key.Span, out _);
        return createsSession ? CreateSessionAsync(request) : store.WriteAsync(request);
    }

    /// <summary>The store limits the number of sessions until a record lifts that limit. A replay of old entries needs the limit.</summary>
    private async Task<WriteOutcome> CreateSessionAsync(WriteRequest request)
    {
        var outcome = await store.WriteAsync(request);
        if (outcome.Error != TransactionRefusals.TooManySessions)
        {
            return outcome;
        }

        var lifted = await store.TransactAsync(Transaction.Of(TransactionStep.Set(SystemKeys.UnlimitedSessions, default)));
        return lifted.Error is null ? await store.WriteAsync(request) : outcome;
    }
}
