using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Security;
using Keva.Node.Services.Access;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;

namespace Keva.Node.Services.Sessions;

/// <param name="Revision">The revision of the store when the request was served.</param>
/// <param name="Seconds">The time to live with which the lease was granted; 0 if there is no such lease.</param>
internal readonly record struct LeaseOutcome(KevaFailure? Error, long Revision = 0, long Id = 0, long Seconds = 0)
{
    /// <summary>Only <see cref="LeaseService.DescribeAsync"/> sets this; -1 if there is no such lease.</summary>
    public long SecondsLeft { get; init; }
}

/// <summary>A lease is a session as etcd's protocol defines it: it has an id of 64 bits, which its client may choose.</summary>
/// <param name="store">The store, with the rights of the client.</param>
/// <param name="ranges">The ranges, with the rights of the client.</param>
/// <param name="token">The client's token; null for all rights.</param>
internal sealed class LeaseService(IKeyStore store, IRangeStore ranges, AccessToken? token, TimeProvider clock, Func<UInt128> newId)
{
    public const long MaxSeconds = Lifetime.Longest / TimeSpan.MillisecondsPerSecond;

    public const int MaxRenewals = 512;

    public static readonly KevaFailure Exists = new(KevaError.PreconditionFailed, "There is a lease with this id already.");

    private const int MaxAttempts = 5;

    private static readonly KevaFailure NoSuchLease = new(KevaError.NoSession, "There is no such lease, or it has ended.");

    private static readonly KevaFailure KeepsChanging = new(
        KevaError.NotReady, "The keys of the lease keep changing; nothing was done, try again.");

    /// <param name="id">0 to draw an id.</param>
    /// <param name="seconds">At most <see cref="MaxSeconds"/>. A shorter time than sessions allow is raised.</param>
    public async Task<LeaseOutcome> GrantAsync(long id, long seconds)
    {
        id = id != 0 ? id : Math.Max(1, (long)((ulong)newId() >> 1));
        seconds = Math.Max(seconds, (long)SessionService.MinTimeToLive.TotalSeconds);
        var creation = SessionService.CreateStep(Leases.SessionOf(id), seconds * TimeSpan.MillisecondsPerSecond);
        var outcome = await store.TransactAsync(new Transaction([Condition.RevisionIs(creation.Key, 0)], [creation], []));
        return outcome.Transaction is { Succeeded: true }
            ? new LeaseOutcome(null, outcome.Revision, id, seconds)
            : new LeaseOutcome(outcome.Error ?? Exists);
    }

    /// <summary>Renews up to <see cref="MaxRenewals"/> leases with one write. It is no error if a lease has ended.</summary>
    /// <returns>One outcome for each id, in the same order.</returns>
    public async Task<LeaseOutcome[]> RenewAsync(IReadOnlyList<long> ids)
    {
        // Each check reads all keys of its lease, and a client may name one lease many times.
        var checks = ids.Distinct().ToDictionary(id => id, CheckRightToWriteAsync);
        var rights = await Task.WhenAll(ids.Select(id => checks[id]));
        var outcomes = Array.ConvertAll(rights, right => new LeaseOutcome(right.Refusal));
        var allowed = Enumerable.Range(0, ids.Count).Where(index => outcomes[index].Error is null).ToArray();
        if (allowed.Length == 0)
        {
            return outcomes;
        }

        var renewal = await store.TransactAsync(
            new Transaction([], [.. allowed.Select(index => TransactionStep.Touch(Leases.KeyOf(ids[index]), timeToLive: 0))], []));
        foreach (var (step, index) in allowed.Index())
        {
            var seconds = renewal.Error is null && renewal.Transaction!.Steps[step] is { IsNone: false } lease ? SecondsIn(lease.Value) : 0;
            outcomes[index] = new LeaseOutcome(renewal.Error, renewal.Revision, ids[index], seconds);
        }

        return outcomes;
    }

    /// <summary>Returns null if the client may read all keys of the lease. Call this after a linearizable read.</summary>
    public async Task<KevaFailure?> CheckRightToReadAsync(long id) => token is null || token.Rights.MayReadAllBelow([])
        ? null
        : (await ranges.RunAsync(RangeTransaction.Of(new RangeStep.KeysOfLease(id)), ReadConsistency.Stale)).Error;

    /// <summary>Ends the lease, and deletes its keys.</summary>
    public async Task<LeaseOutcome> RevokeAsync(long id)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var (keysAreUnchanged, refusal) = await CheckRightToWriteAsync(id);
            if (refusal is not null)
            {
                return new LeaseOutcome(refusal);
            }

            var outcome = await store.TransactAsync(new Transaction([.. keysAreUnchanged], [TransactionStep.Delete(Leases.KeyOf(id))], []));
            if (outcome.Error is not null)
            {
                return new LeaseOutcome(outcome.Error);
            }

            if (outcome.Transaction!.Succeeded)
            {
                return new LeaseOutcome(outcome.Transaction.Deleted == 0 ? NoSuchLease : null, outcome.Revision, id);
            }
        }

        return new LeaseOutcome(KeepsChanging);
    }

    public async Task<LeaseOutcome> DescribeAsync(long id)
    {
        var lease = await store.GetAsync(Leases.KeyOf(id));
        if (lease is not { Error: null, EndsAt: { } end })
        {
            return new LeaseOutcome(lease.Error, lease.StoreRevision, id) { SecondsLeft = -1 };
        }

        var granted = SecondsIn(lease.Value);
        var left = Math.Clamp((long)(end - clock.GetUtcNow()).TotalSeconds, 0, granted);
        return new LeaseOutcome(null, lease.StoreRevision, id, granted) { SecondsLeft = left };
    }

    private static long SecondsIn(ReadOnlyMemory<byte> value) => (long)SessionService.TimeToLiveIn(value).TotalSeconds;

    /// <summary>Checks that the client may write the lease's keys. The condition holds until another key joins the lease.</summary>
    private async Task<(Condition[] KeysAreUnchanged, KevaFailure? Refusal)> CheckRightToWriteAsync(long id)
    {
        if (token is null || token.Rights.MayWriteAllBelow([]))
        {
            return ([], null);
        }

        var (error, keys, revision) = await ranges.RunAsync(RangeTransaction.Of(new RangeStep.KeysOfLease(id)));
        var refusal = error ?? keys!.Steps[0].Records
            .Select(record => MissingRight.ForKey(token, record.KeySpan, isWrite: true))
            .FirstOrDefault(missing => missing is not null);
        return ([Condition.Compare(Leases.KeyOf(id), CompareTarget.LatestKeyOfSession, CompareOperator.Less, revision + 1)], refusal);
    }
}
