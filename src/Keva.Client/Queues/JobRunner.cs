using System.Text;

namespace Keva.Client.Queues;

/// <summary>What a worker learns from trying a job.</summary>
/// <param name="LostRace">Whether another worker had claimed the job.</param>
/// <param name="SkipFor">How long this worker should leave the job alone.</param>
internal readonly record struct JobOutcome(bool LostRace, TimeSpan SkipFor);

/// <summary>Makes one attempt at a job. The job is then finished, delayed for a retry, or a dead letter.</summary>
internal sealed class JobRunner(WorkerContext context, Func<JobClaim, CancellationToken, Task> handler)
{
    private const int MaxErrorLength = 600;
    private const string NoResult =
        "The last attempt left no result: its worker died or lost the claim, or the store was full. See the workers' logs.";

    private static readonly TimeSpan PauseAfterRace = TimeSpan.FromMilliseconds(250);

    private readonly JobClaimer claimer = new(context);

    private QueueKeys Keys => context.Keys;

    /// <param name="letNextJobStart">See <see cref="JobClaim.LetNextJobStart"/>.</param>
    public async Task<JobOutcome> RunAsync(ListedJob job, Action letNextJobStart, CancellationToken stop)
    {
        JobClaim? claim = null;
        try
        {
            claim = await claimer.TryClaimAsync(job).ConfigureAwait(false);
            if (claim is null)
            {
                // The winner may hold a lock, which no list shows.
                return new JobOutcome(LostRace: true, job.WasClaimed ? context.Options.ClaimTime / 3 : PauseAfterRace);
            }

            claim.LetNextJobStart = letNextJobStart;
            var isExhausted = claim.Attempt > context.Options.MaxAttempts;
            await (isExhausted ? MoveToDeadLettersAsync(claim, NoResult) : AttemptAsync(claim, stop)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (claim is { LostToken.IsCancellationRequested: true })
        {
            context.Log.LogLost(job.Id, Keys.Name);
        }
        catch (KevaException exception) when (exception.Code is JobClaimer.StoreFull or "value_too_large" or "key_too_large")
        {
            // The time grows, so that even many such jobs at the head cannot keep the worker from the jobs behind them.
            var time = Backoff(context.Options.ClaimTime, job.Stored.Version);
            context.Log.LogSkipped(job.Id, Keys.Name, time, exception.Message);
            return new JobOutcome(LostRace: false, time);
        }
        finally
        {
            if (claim is not null)
            {
                await claim.DisposeAsync().ConfigureAwait(false);
            }
        }

        return default;
    }

    private static TimeSpan Backoff(TimeSpan first, long attempt) => TimeSpan.FromSeconds(
        Math.Min(first.TotalSeconds * Math.Pow(2, Math.Min(attempt - 1, 64)), KevaWorkerOptions.MaxRetryDelay.TotalSeconds));

    private async Task AttemptAsync(JobClaim claim, CancellationToken stop)
    {
        var failure = await HandleAsync(claim, stop).ConfigureAwait(false);

        // Some libraries report a cancellation with an exception of their own.
        var isInterrupted = stop.IsCancellationRequested;
        if (failure is not null && !(isInterrupted && failure is OperationCanceledException))
        {
            context.Log.LogFailed(failure, claim.Id, Keys.Name, claim.Attempt);
        }

        if (claim.IsFinished)
        {
            return;
        }

        await (failure switch
        {
            null => claim.FinishAsync(new KevaTransaction()),
            _ when isInterrupted => DelayAsync(claim, claim.Attempt - 1, DateTimeOffset.UnixEpoch, TimeSpan.Zero),
            _ when claim.Attempt < context.Options.MaxAttempts =>
                DelayAsync(claim, claim.Attempt, context.Clock.GetUtcNow(), Backoff(context.Options.RetryDelay, claim.Attempt)),
            JobFailedException => MoveToDeadLettersAsync(claim, failure.Message),
            _ => MoveToDeadLettersAsync(claim, $"{failure.GetType().Name}: {failure.Message}"),
        }).ConfigureAwait(false);
    }

    /// <summary>Returns why the attempt has failed; null if it has succeeded.</summary>
    private async Task<Exception?> HandleAsync(JobClaim claim, CancellationToken stop)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stop, claim.LostToken);
        try
        {
            cancellation.Token.ThrowIfCancellationRequested();
            await handler(claim, cancellation.Token).ConfigureAwait(false);
            return claim is { HasTriedToFinish: true, IsFinished: false }
                ? new JobFailedException("The handler returned, but no call of FinishAsync has succeeded.")
                : null;
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !claim.LostToken.IsCancellationRequested)
        {
            return exception;
        }
    }

    private Task DelayAsync(JobClaim claim, int attempts, DateTimeOffset from, TimeSpan delay) => claim.FinishAsync(
        new KevaTransaction { Then = [KevaCommand.Set(Keys.DelayedKey(claim.Id, attempts, from, delay), claim.Entry.Value)] });

    private async Task MoveToDeadLettersAsync(JobClaim claim, string error)
    {
        var text = Encoding.UTF8.GetBytes(error, 0, Math.Min(error.Length, MaxErrorLength));
        var id = claim.Id;
        while (!(await claim.FinishAsync(DeadLetter()).ConfigureAwait(false)).Succeeded)
        {
            // A program that chooses its own ids has used this id before.
            id = QueueKeys.NewId(context.Clock.GetUtcNow());
        }

        context.Log.LogDead(id, Keys.Name);

        KevaTransaction DeadLetter() => new()
        {
            If = [KevaCondition.IsMissing(Keys.Dead + id)],
            Then = [KevaCommand.Set(Keys.Dead + id, claim.Entry.Value), KevaCommand.Set(Keys.Errors + id, text)],
        };
    }
}

/// <summary>An attempt has failed, and the message alone says why.</summary>
internal sealed class JobFailedException(string message) : Exception(message);
