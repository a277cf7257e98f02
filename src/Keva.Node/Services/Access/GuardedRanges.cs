using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Node.Services.Access;

/// <summary>Like <see cref="GuardedStore"/>, for intervals of keys. One right of the token must cover the whole interval.</summary>
internal sealed class GuardedRanges(IRangeStore store, AccessToken token) : IRangeStore
{
    public Task<KevaFailure?> OpenAsync() => store.OpenAsync();

    public async Task<RangeOutcome> RunAsync(
        RangeTransaction transaction, ReadConsistency consistency = ReadConsistency.Linearizable, Patience patience = default)
    {
        // Check all branches, because only the store can tell whether the conditions hold.
        var refusal = transaction.AllConditions
            .Select(condition => Authorize(condition.Interval ?? KeyInterval.ForKey(condition.Key), isWrite: false))
            .Concat(transaction.AllSteps.Select(step => Authorize(step, transaction)))
            .FirstOrDefault(failure => failure is not null);
        refusal ??= await AuthorizeAttachAsync(transaction);
        var outcome = refusal is null
            ? await store.RunAsync(transaction with { Caller = token.Name }, consistency, patience)
            : new RangeOutcome(refusal);
        return outcome.Error is null && OnlyAsksForLease(transaction)
            && Authorize(outcome.Result!.Steps[0].Records, isWrite: false) is { } hidden
            ? new RangeOutcome(hidden)
            : outcome;
    }

    public Task<KeyWatch> WatchAsync(KeyInterval keys, long? since, CancellationToken cancellation) =>
        Authorize(keys, isWrite: false) is { } refusal
            ? Task.FromResult(KeyWatch.Refused(refusal))
            : store.WatchAsync(keys, since, cancellation);

    /// <summary>
    /// A compaction concerns the watches of all clients, so it needs the right to the key under which Kubernetes records its compactions.
    /// For other tokens, the call succeeds without an effect, because programs with such tokens do not expect a refusal.
    /// </summary>
    public Task<RangeOutcome> CompactAsync(long revision) =>
        token.Rights.MayWrite("compact_rev_key"u8) ? store.CompactAsync(revision) : Task.FromResult(new RangeOutcome(null));

    public Task<RangeOutcome> GetWatchProgressAsync() => store.GetWatchProgressAsync();

    /// <summary>
    /// To add a key to a lease, the token must be allowed to write the lease's other keys. Otherwise the added key could keep the lease's
    /// owner from renewing or revoking the lease.
    /// </summary>
    private async ValueTask<KevaFailure?> AuthorizeAttachAsync(RangeTransaction transaction)
    {
        var leases = transaction.AllSteps.OfType<RangeStep.Put>().Select(put => put.Lease).Where(lease => lease != 0).Distinct().ToArray();
        if (leases.Length == 0 || token.Rights.MayWriteAllBelow([]))
        {
            return null;
        }

        var keys = await store.RunAsync(new RangeTransaction([], [.. leases.Select(lease => new RangeStep.KeysOfLease(lease))], []));
        return keys.Error ?? Authorize(keys.Result!.Steps.SelectMany(lease => lease.Records), isWrite: true);
    }

    /// <summary>Returns null if the token has the right for all these records.</summary>
    private KevaFailure? Authorize(IEnumerable<KeyValueRecord> records, bool isWrite) =>
        records.Select(record => Authorize(record.Key, isWrite)).FirstOrDefault(failure => failure is not null);

    private static bool OnlyAsksForLease(RangeTransaction transaction) => transaction is { If: [], Then: [RangeStep.KeysOfLease] };

    private KevaFailure? Authorize(RangeStep step, RangeTransaction transaction) => step switch
    {
        RangeStep.Get get => Authorize(get.Keys, isWrite: false),
        RangeStep.Put put => Authorize(put.Key, isWrite: true),
        RangeStep.Delete delete => Authorize(delete.Keys, isWrite: true),

        // Only the answer shows which keys a lease has.
        _ => OnlyAsksForLease(transaction) ? null : MissingRight.ForPrefix(token, [], isWrite: false),
    };

    private KevaFailure? Authorize(KeyInterval keys, bool isWrite) =>
        keys.IsOneKey ? Authorize(keys.Start, isWrite) : MissingRight.ForPrefix(token, keys.CommonPrefix.Span, isWrite);

    private KevaFailure? Authorize(ReadOnlyMemory<byte> key, bool isWrite) => MissingRight.ForKey(token, key.Span, isWrite);
}
