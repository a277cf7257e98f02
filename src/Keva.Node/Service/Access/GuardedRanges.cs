using Keva.Node.Base.Contracts;
using Keva.Node.Base.Messages;
using Keva.Node.Base.Security;
using Keva.Node.Gateway;
using Keva.Node.Watching;
using Keva.Store;
using Keva.Store.Ranges;

namespace Keva.Node.Service.Access;

/// <summary>Like <see cref="GuardedStore"/>, for intervals of keys. One right of the token must cover the whole interval.</summary>
internal sealed class GuardedRanges(IRangeStore store, AccessToken token) : IRangeStore
{
    public Task<KevaFailure?> OpenAsync() => store.OpenAsync();

    public async Task<RangeOutcome> RunAsync(RangeTransaction transaction, ReadConsistency consistency = ReadConsistency.Linearizable)
    {
        // Check all branches, because only the store can tell whether the conditions hold.
        var refusal = transaction.AllConditions
            .Select(condition => WhyNot(condition.Interval ?? KeyInterval.OfKey(condition.Key), isWrite: false))
            .Concat(transaction.AllSteps.Select(step => WhyNot(step, transaction)))
            .FirstOrDefault(failure => failure is not null);
        refusal ??= await WhyNotAttachAsync(transaction);
        var outcome = refusal is null ? await store.RunAsync(transaction, consistency) : new RangeOutcome(refusal);
        return outcome.Error is null && OnlyAsksForLease(transaction)
            && WhyNot(outcome.Result!.Steps[0].Records, isWrite: false) is { } hidden
            ? new RangeOutcome(hidden)
            : outcome;
    }

    public Task<KeyWatch> WatchAsync(KeyInterval keys, long? since, CancellationToken cancellation) =>
        WhyNot(keys, isWrite: false) is { } refusal
            ? Task.FromResult(KeyWatch.Refused(refusal))
            : store.WatchAsync(keys, since, cancellation);

    /// <summary>
    /// A compaction concerns the watches of all clients, so it needs the right to the key under which Kubernetes notes its compactions. For
    /// other tokens, the call succeeds without an effect, as programs for older releases expect.
    /// </summary>
    public Task<RangeOutcome> CompactAsync(long revision) =>
        token.Rights.MayWrite("compact_rev_key"u8) ? store.CompactAsync(revision) : Task.FromResult(new RangeOutcome(null));

    public Task<RangeOutcome> GetFloorAsync() => store.GetFloorAsync();

    public Task<RangeOutcome> GetWatchProgressAsync() => store.GetWatchProgressAsync();

    /// <summary>
    /// To add a key to a lease, the token must be allowed to write the lease's other keys. Otherwise the added key could keep the lease's
    /// owner from renewing or revoking the lease.
    /// </summary>
    private async ValueTask<KevaFailure?> WhyNotAttachAsync(RangeTransaction transaction)
    {
        var leases = transaction.AllSteps.OfType<RangeStep.Put>().Select(put => put.Lease).Where(lease => lease != 0).Distinct().ToArray();
        if (leases.Length == 0 || token.Rights.MayWriteAllBelow([]))
        {
            return null;
        }

        var keys = await store.RunAsync(new RangeTransaction([], [.. leases.Select(lease => new RangeStep.KeysOfLease(lease))], []));
        return keys.Error ?? WhyNot(keys.Result!.Steps.SelectMany(lease => lease.Records), isWrite: true);
    }

    /// <summary>Returns null if the token has the right for all these records.</summary>
    private KevaFailure? WhyNot(IEnumerable<KeyValueRecord> records, bool isWrite) =>
        records.Select(record => WhyNot(record.Key, isWrite)).FirstOrDefault(failure => failure is not null);

    private static bool OnlyAsksForLease(RangeTransaction transaction) => transaction is { If: [], Then: [RangeStep.KeysOfLease] };

    private KevaFailure? WhyNot(RangeStep step, RangeTransaction transaction) => step switch
    {
        RangeStep.Get get => WhyNot(get.Keys, isWrite: false),
        RangeStep.Put put => WhyNot(put.Key, isWrite: true),
        RangeStep.Delete delete => WhyNot(delete.Keys, isWrite: true),

        // Only the answer shows which keys a lease has.
        _ => OnlyAsksForLease(transaction) ? null : MissingRight.ForPrefix(token, [], isWrite: false),
    };

    private KevaFailure? WhyNot(KeyInterval keys, bool isWrite) =>
        keys.IsOneKey ? WhyNot(keys.Start, isWrite) : MissingRight.ForPrefix(token, keys.CommonPrefix.Span, isWrite);

    private KevaFailure? WhyNot(ReadOnlyMemory<byte> key, bool isWrite) => MissingRight.ForKey(token, key.Span, isWrite);
}
