namespace Keva.Client.Queues;

/// <summary>Gives a handler the time limit <see cref="KevaWorkerOptions.JobTimeout"/>.</summary>
internal sealed class TimedHandler(Func<JobClaim, CancellationToken, Task> handler, TimeSpan limit, TimeProvider clock)
{
    // The job stays claimed for this time, so a handler that obeys its token never overlaps the next attempt.
    private static readonly TimeSpan TimeToEnd = TimeSpan.FromSeconds(10);

    /// <exception cref="TimeoutException">The handler has exceeded the limit, and has not succeeded soon afterwards.</exception>
    public async Task RunAsync(JobClaim claim, CancellationToken cancellation)
    {
        using var overdue = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var token = overdue.Token;

        // A handler may block its thread before it returns a task. The token's callbacks may block, too.
        var handling = Task.Run(() => handler(claim, token), CancellationToken.None);
        if (await EndsWithinAsync(handling, limit).ConfigureAwait(false))
        {
            await handling.ConfigureAwait(false);
            return;
        }

        _ = overdue.CancelAsync();
        var exceeded = FormattableString.Invariant($"The job exceeded its time limit of {limit.TotalSeconds} s.");
        if (!await EndsWithinAsync(handling, TimeToEnd).ConfigureAwait(false))
        {
            throw new TimeoutException($"{exceeded} Its handler ignores the cancellation, and still runs.");
        }

        try
        {
            await handling.ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            // The inner exception's stack shows where the handler was waiting.
            throw new TimeoutException(exceeded, exception);
        }
    }

    private async Task<bool> EndsWithinAsync(Task handling, TimeSpan time)
    {
        await handling.WaitAsync(time, clock, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return handling.IsCompleted;
    }
}
