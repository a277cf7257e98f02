using Keva.Api;

namespace Keva.Client.Queues;

/// <summary>
/// Claims jobs. A claim writes the job again with the same value. Even a full store takes that write, which counts the attempt, and makes
/// the revision of each earlier claim useless. So safety rests on the job's revision. An expiring key keeps other workers away meanwhile.
/// </summary>
/// <remarks>
/// A full store or quota refuses the expiring key, and the worker then holds a lock of the same name. Lists do not show locks, so a worker
/// also needs the lock to claim a job that was claimed before.
/// </remarks>
internal sealed class JobClaimer(WorkerContext context, TakenJobs taken)
{
    public const string StoreFull = "store_full";

    /// <summary>
    /// Returns null if another worker was faster, or if the job must wait. A claim cannot be cancelled, because that could waste an
    /// attempt.
    /// </summary>
    public async Task<JobClaim?> TryClaimAsync(ListedJob job)
    {
        var stored = job.Stored;
        var entry = stored.Value.Length == stored.Size
            ? new KevaEntry(stored.Key, stored.Value, stored.Revision)
            : await ReadIfUnchangedAsync(job).ConfigureAwait(false);
        if (entry is null)
        {
            return null;
        }

        try
        {
            var claiming = job.WasClaimed ? TryTakeOverAsync(job, entry) : TryWriteAsync(job, entry, heldLock: null);
            return await claiming.ConfigureAwait(false);
        }
        catch (KevaException exception) when (exception.Code == StoreFull)
        {
            // The last attempt may have failed, and found no room to delay the job. Then each worker must keep the delay by itself.
            var isRetry = job.WasClaimed && job.NextAttempt <= context.Options.MaxAttempts;
            if (isRetry && taken.TryBeginRetryDelay(entry.Key, entry.Revision, context.Options.RetryDelayAfter(job.NextAttempt - 1)))
            {
                return null;
            }

            return await TryClaimWithLockAsync(job, entry).ConfigureAwait(false);
        }
    }

    /// <summary>Whether <see cref="TryClaimAfterAsync"/> can claim this job.</summary>
    public static bool IsSimple(ListedJob job) =>
        !job.WasClaimed && job.Stored.Size <= ListedJob.MaxSmallBytes && job.Stored.Value.Length == job.Stored.Size;

    /// <summary>Finishes a job and claims the next job in one transaction. If the result is null, neither has happened.</summary>
    public async Task<JobClaim?> TryClaimAfterAsync(JobClaim done, ListedJob job)
    {
        var entry = new KevaEntry(job.Stored.Key, job.Stored.Value, job.Stored.Revision);
        var asked = context.Clock.GetTimestamp();
        try
        {
            var result = await done.TryFinishAsync(ClaimOf(job, entry, heldLock: null)).ConfigureAwait(false);
            return result.Succeeded
                ? new JobClaim(context, job, entry with { Revision = result.Results[0]!.Revision }, heldLock: null, asked)
                : null;
        }
        catch (KevaException exception)
            when (exception is { Code: StoreFull or "value_too_large" or "key_too_large" } or { Reason: ErrorReasons.Overloaded })
        {
            return null;
        }
    }

    private async Task<JobClaim?> TryTakeOverAsync(ListedJob job, KevaEntry entry)
    {
        if (await TryLockAsync(job).ConfigureAwait(false) is not { } held)
        {
            return null;
        }

        // The lock was free, so the last claim has ended. Any later claim changes the job's revision.
        await held.DisposeAsync().ConfigureAwait(false);
        return await TryWriteAsync(job, entry, heldLock: null).ConfigureAwait(false);
    }

    private async Task<JobClaim?> TryClaimWithLockAsync(ListedJob job, KevaEntry entry)
    {
        if (await TryLockAsync(job).ConfigureAwait(false) is not { } held)
        {
            return null;
        }

        JobClaim? claim = null;
        try
        {
            // If the job is gone, a full store would refuse the write as new data.
            if (await ReadIfUnchangedAsync(job).ConfigureAwait(false) is not null)
            {
                claim = await TryWriteAsync(job, entry, held).ConfigureAwait(false);
            }

            return claim;
        }
        finally
        {
            if (claim is null)
            {
                await held.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task<JobClaim?> TryWriteAsync(ListedJob job, KevaEntry entry, IKevaLock? heldLock)
    {
        var asked = context.Clock.GetTimestamp();
        var result = await context.Client.TransactAsync(ClaimOf(job, entry, heldLock)).ConfigureAwait(false);
        return result.Succeeded ? new JobClaim(context, job, entry with { Revision = result.Results[0]!.Revision }, heldLock, asked) : null;
    }

    private KevaTransaction ClaimOf(ListedJob job, KevaEntry entry, IKevaLock? heldLock)
    {
        var claimKey = context.Keys.Claims + job.Id;
        var rewrite = KevaCommand.Set(entry.Key, entry.Value);
        var mark = KevaCommand.Set(claimKey, context.Runtime.ProcessName, context.Options.ClaimTime);
        return new KevaTransaction
        {
            If = [KevaCondition.RevisionIs(entry.Key, entry.Revision), KevaCondition.IsMissing(claimKey)],
            Then = heldLock is null ? [rewrite, mark] : [rewrite],
        };
    }

    private async Task<KevaEntry?> ReadIfUnchangedAsync(ListedJob job) =>
        await context.Client.GetAsync(job.Stored.Key).ConfigureAwait(false) is { } entry && entry.Revision == job.Stored.Revision
            ? entry
            : null;

    private async Task<IKevaLock?> TryLockAsync(ListedJob job)
    {
        // The interface has no call that chooses a lock's time to live.
        var name = context.Keys.Claims + job.Id;
        return context.Client is KevaClient client
            ? await client.TryAcquireLockAsync(name, new KevaLockOptions { TimeToLive = context.Options.ClaimTime }).ConfigureAwait(false)
            : await context.Client.TryAcquireLockAsync(name).ConfigureAwait(false);
    }
}
