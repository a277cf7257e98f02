using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing;
using Keva.Node.Service.Access;
using Keva.Node.Service.Sessions;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Versions;

namespace Keva.Node.Service.Keys;

/// <summary>The store as clients get it, over HTTP or in the same process. It refuses the requests that break a rule.</summary>
internal sealed class CheckedStore(IKeyValueStore store, RequestRules rules) : IKeyValueStore
{
    /// <summary>Raises the command version for opt-in commands; null if the store below has no command version.</summary>
    public ClusterUpgrade? Upgrade { get; init; }

    public DeletionLog? Deletions { get; init; }

    public RevokedSessions? Revoked { get; init; }

    /// <summary>Whether all members can read a command that names its author.</summary>
    public Func<bool> NamesAuthors { get; init; } = static () => false;

    public Func<VersionRules> VersionRules { get; init; } = static () => Store.Versions.VersionRules.None;

    public ClusterView View => store.View;

    public Task<WriteOutcome> SetAsync(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing = WriteRouting.Forward) =>
        SetForAsync("", key, value, routing);

    public Task<WriteOutcome> DeleteAsync(ReadOnlyMemory<byte> key, WriteRouting routing = WriteRouting.Forward) =>
        DeleteForAsync("", key, routing);

    public Task<WriteOutcome> SetForAsync(string caller, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, WriteRouting routing)
    {
        if (rules.CheckSet(key.Span, value.Span) is { } failure)
        {
            return RefuseAsync(failure);
        }

        return VersionRules().Find(key.Span) is null
            ? store.SetAsync(key, value, routing)
            : WriteWithAuthorAsync(caller, TransactionStep.Set(key, value), routing);
    }

    public Task<WriteOutcome> DeleteForAsync(string caller, ReadOnlyMemory<byte> key, WriteRouting routing)
    {
        if (rules.CheckDelete(key.Span) is { } failure)
        {
            return RefuseAsync(failure);
        }

        return VersionRules().Find(key.Span) is null
            ? store.DeleteAsync(key, routing)
            : WriteWithAuthorAsync(caller, TransactionStep.Delete(key), routing);
    }

    public Task<WriteOutcome> TransactAsync(Transaction transaction, WriteRouting routing = WriteRouting.Forward)
    {
        if (rules.CheckTransaction(transaction) is { } failure)
        {
            return RefuseAsync(failure);
        }

        if ((!transaction.IdempotencyKey.IsEmpty && NamesAuthors()) || VersionRules().Concern(transaction))
        {
            transaction = transaction with { Author = transaction.Caller ?? "" };
        }

        var write = Revoked is not null && RevokedSessions.MayRefuse(transaction)
            ? TransactUnlessRevokedAsync(transaction, routing)
            : TransactCheckedAsync(transaction, routing);
        return Deletions?.ObserveAsync(transaction, write) ?? write;
    }

    private async Task<WriteOutcome> TransactUnlessRevokedAsync(Transaction transaction, WriteRouting routing) =>
        await (await Revoked!.CheckAsync(transaction) is { } failure ? RefuseAsync(failure) : TransactCheckedAsync(transaction, routing));

    private Task<WriteOutcome> TransactCheckedAsync(Transaction transaction, WriteRouting routing)
    {
        if (Upgrade is not null && transaction.Then is [{ Kind: StepKind.Set } only] && SystemKeys.IsSession(only.Key.Span, out _))
        {
            return CreateSessionAsync(transaction, routing);
        }

        if (Upgrade?.NeededFor(transaction) is not { } version)
        {
            return store.TransactAsync(transaction, routing);
        }

        // A client that may only read must not end the way back to an older release. A read can be repeated, so it needs no idempotency
        // record.
        return transaction.IsConditionalRead
            ? store.TransactAsync(transaction with { BypassesLog = true, IdempotencyKey = default }, routing)
            : UpgradeAndTransactAsync(version, transaction, routing);
    }

    public Task<ReadOutcome> GetAsync(ReadOnlyMemory<byte> key, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        rules.CheckRead(key.Span, consistency) is { } failure
            ? Task.FromResult(ReadOutcome.Failed(failure, consistency))
            : store.GetAsync(key, consistency);

    public Task<ListOutcome> ListAsync(KeyRange range, ReadConsistency consistency = ReadConsistency.Linearizable) =>
        rules.CheckList(range, consistency) is { } failure
            ? Task.FromResult(new ListOutcome { Error = failure, Served = consistency })
            : store.ListAsync(range, consistency);

    public Task<KeyWatch> WatchAsync(ReadOnlyMemory<byte> prefix, long? since = null, CancellationToken cancellation = default) =>
        rules.CheckPrefix(prefix.Span) is { } failure
            ? Task.FromResult(KeyWatch.Refused(failure))
            : store.WatchAsync(prefix, since, cancellation);

    Task<KeyWatch> IKeyValueStore.WatchKeyAsync(ReadOnlyMemory<byte> key, long since, CancellationToken cancellation) =>
        rules.CheckPrefix(key.Span) is { } failure
            ? Task.FromResult(KeyWatch.Refused(failure))
            : store.WatchKeyAsync(key, since, cancellation);

    Task<MergedWatch> IKeyValueStore.WatchGroupsAsync(ReadOnlyMemory<byte> prefix, WatchCursor? since, CancellationToken cancellation) =>
        rules.CheckPrefix(prefix.Span) is { } failure
            ? Task.FromResult(MergedWatch.Refused(failure))
            : store.WatchGroupsAsync(prefix, since, cancellation);

    private static Task<WriteOutcome> RefuseAsync(KevaFailure failure) => Task.FromResult(WriteOutcome.Failed(failure));

    /// <summary>Only a transaction has room for an author and a time. The outcome is that of a plain set or delete.</summary>
    private async Task<WriteOutcome> WriteWithAuthorAsync(string author, TransactionStep step, WriteRouting routing)
    {
        var outcome = await store.TransactAsync(Transaction.Of(step) with { Author = author }, routing);
        var record = outcome.Transaction?.Steps is [var only] ? only : default;
        var hasDeleted = step.Kind == StepKind.Delete && !record.IsNone;
        return outcome with
        {
            Existed = hasDeleted || record is { IsNone: false, Version: > 1 },
            Previous = hasDeleted ? record.Value : default,
            Transaction = null,
        };
    }

    /// <summary>If the cluster has as many sessions as older releases allow, lifts that limit. This ends the way back to them.</summary>
    private async Task<WriteOutcome> CreateSessionAsync(Transaction creation, WriteRouting routing)
    {
        var outcome = await CreateAsync();
        if (outcome.Error != TransactionRefusals.TooManySessions
            || await Upgrade!.RaiseAsync(CommandVersions.UnlimitedSessions) is not null)
        {
            return outcome;
        }

        var lifted = await store.TransactAsync(Transaction.Of(TransactionStep.Set(SystemKeys.UnlimitedSessions, default)));
        return lifted.Error is null ? await CreateAsync() : outcome;

        Task<WriteOutcome> CreateAsync() => Upgrade!.NeededFor(creation) is { } version
            ? UpgradeAndTransactAsync(version, creation, routing)
            : store.TransactAsync(creation, routing);
    }

    private async Task<WriteOutcome> UpgradeAndTransactAsync(int version, Transaction transaction, WriteRouting routing) =>
        await (await Upgrade!.RaiseAsync(version) is { } failure ? RefuseAsync(failure) : store.TransactAsync(transaction, routing));
}
