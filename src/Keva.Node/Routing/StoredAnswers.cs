using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Idempotency;
using Keva.Store.Spaces;

namespace Keva.Node.Routing;

/// <summary>Finds and deletes the answers that the groups store for writes with an idempotency key, wherever the keys are now.</summary>
internal sealed class StoredAnswers(GroupStores stores, SpaceDirectory directory, Rerouting rerouting, TimeProvider clock)
{
    private const int MaxSearches = 32;

    private readonly IdempotentWrites idempotent = new(clock);
    private int forgetting;

    public Task<ReadOutcome> FindAsync(RaftGroup group, Transaction transaction) =>
        stores.GetKeyAsync(group, SystemKeys.Answer(transaction.IdempotencyKey.Span), ReadConsistency.Linearizable);

    /// <summary>Call this before a group gets the transaction. Returns whether group 0 may have its answer, from before a move.</summary>
    public bool RecordWrite(RaftGroup group, Transaction transaction)
    {
        if (transaction.IdempotencyKey.IsEmpty)
        {
            return false;
        }

        idempotent.Remember(transaction.IdempotencyKey.Span, group.Number);
        return group.Record is { } space && idempotent.RecordWrite(space);
    }

    /// <summary>
    /// Only the group of the first key may refuse a transaction with an idempotency key. That group has the answer if the transaction was
    /// done. Otherwise it keeps the refusal, so that a late copy of the request cannot take effect.
    /// </summary>
    public async Task<WriteOutcome> RefuseAsync(RaftGroup group, Transaction transaction, KevaFailure refusal)
    {
        if (!directory.Features.HasLayout || transaction.IdempotencyKey.IsEmpty || refusal.IsWrongGroup)
        {
            return WriteOutcome.Failed(refusal);
        }

        idempotent.Remember(transaction.IdempotencyKey.Span, group.Number);
        var outcome = await stores.TransactAsync(group, KeptAnswers.RefusalOf(transaction));
        return outcome.Error is { Error: KevaError.BadRequest } ? WriteOutcome.Failed(refusal) : outcome;
    }

    /// <summary>
    /// If group 0 applied this write before the space existed, and its client repeats it now, returns the original answer. Otherwise
    /// returns null. Reading this node's own copy of group 0 is enough: this node has applied the log entry that created the space, so it
    /// also has all answers that group 0 stored earlier.
    /// </summary>
    public async Task<WriteOutcome?> FindDoneInGroupZeroAsync(Transaction transaction, WriteRouting routing)
    {
        var stored = transaction.IdempotencyKey.IsEmpty
            ? default
            : await stores.Main.GetAsync(SystemKeys.Answer(transaction.IdempotencyKey.Span), ReadConsistency.Stale);
        if (!stored.Found)
        {
            // If the read has failed, the answer may exist all the same.
            return stored.Error is { } unread ? WriteOutcome.Failed(unread) : null;
        }

        // Repeat the write in group 0, which returns the stored answer. If that answer has just expired, group 0 refuses the write, because
        // the keys now belong to the space.
        var before = await stores.Main.TransactAsync(transaction, routing);
        return before.Error is { IsWrongGroup: true } ? null : before;
    }

    /// <summary>
    /// Deletes the stored answers to writes with an idempotency key, once the client no longer needs them. The client does not say which
    /// Raft groups store them. Usually this node knows, because it has sent the writes. It looks for the other answers with reads, so that
    /// only groups with an answer get a write.
    /// </summary>
    public async Task<WriteOutcome> ForgetAsync(Transaction deletion)
    {
        var byGroup = deletion.Then.ToLookup(step => idempotent.GroupOf(step.Key.Span));
        var recent = idempotent.Groups.ToHashSet();
        var asked = directory.Table.Groups.Where(group => group.Record is null or { IsPart: true } || recent.Contains(group.Number));
        try
        {
            // No client waits for a search, so only this limit bounds them. An answer that is not found expires by itself.
            TransactionStep[] possible = Interlocked.Increment(ref forgetting) <= MaxSearches ? [.. byGroup[null]] : [];
            var outcomes = await Task.WhenAll(asked.Select(group => ForgetInAsync(group, byGroup[group.Number], possible)));
            return outcomes.FirstOrDefault(outcome => outcome.Error is not null, outcomes[0]);
        }
        finally
        {
            Interlocked.Decrement(ref forgetting);
        }
    }

    private async Task<WriteOutcome> ForgetInAsync(RaftGroup group, IEnumerable<TransactionStep> certain, TransactionStep[] possible)
    {
        if (await stores.GetAsync(group) is not { } store)
        {
            return WriteOutcome.Failed(KevaFailure.NoRoute);
        }

        var search = new Transaction([], [.. possible.Select(step => TransactionStep.Get(step.Key))], []);
        var found = possible.Length == 0 ? null : (await store.TransactAsync(search)).Transaction;
        var deletion = new Transaction([], [.. certain, .. possible.Where((_, index) => found?.Steps[index].IsNone == false)], []);

        // A client can get the answer of a round before the group has stored that answer.
        return deletion.Then.IsEmpty
            ? default
            : await rerouting.RetryAsync(() => store.TransactAsync(deletion), last => last.Error is { IsHeld: true } held ? held : null);
    }
}
