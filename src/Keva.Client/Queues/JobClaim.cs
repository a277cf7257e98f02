using Keva.Api;

namespace Keva.Client.Queues;

/// <summary>A worker's claim on a job. It renews itself until the job is finished, or the claim is disposed of.</summary>
internal sealed class JobClaim : IAsyncDisposable
{
    private const int RenewalsPerClaimTime = 5;
    private const int MaxFinishAttempts = 20;

    private readonly WorkerContext context;
    private readonly string claimKey;
    private readonly IKevaLock? heldLock;
    private readonly CancellationTokenSource lost;
    private readonly CancellationTokenSource ended = new();
    private readonly Task renewing;
    private volatile bool isFinishing;

    /// <param name="entry">The job, with the revision that the claim has given it.</param>
    /// <param name="heldLock">The lock that replaces the claim's key in a full store; otherwise null.</param>
    /// <param name="asked">The timestamp at which the claim was sent.</param>
    public JobClaim(WorkerContext context, ListedJob job, KevaEntry entry, IKevaLock? heldLock, long asked)
    {
        this.context = context;
        this.heldLock = heldLock;
        Id = job.Id;
        Attempt = job.NextAttempt;
        Entry = entry;
        claimKey = context.Keys.Claims + Id;
        lost = heldLock is null
            ? new CancellationTokenSource(TimeLeftSince(asked), context.Clock)
            : CancellationTokenSource.CreateLinkedTokenSource(heldLock.LostToken);
        LostToken = lost.Token;
        renewing = heldLock is null ? RenewAsync(asked) : Task.CompletedTask;
    }

    public string Id { get; }

    public int Attempt { get; }

    public KevaEntry Entry { get; }

    /// <summary>Cancelled as soon as another worker may have claimed the job.</summary>
    public CancellationToken LostToken { get; }

    /// <summary>A handler calls this if its work is done, and it only waits before it returns.</summary>
    public Action LetNextJobStart { get; set; } = static () => { };

    /// <summary>Cancelled once a worker that stops no longer waits for its jobs.</summary>
    public CancellationToken Interruption { get; set; }

    public bool HasTriedToFinish { get; private set; }

    public bool HoldsLock => heldLock is not null;

    public bool IsFinished { get; private set; }

    private KevaCondition[] IsHeld =>
        [KevaCondition.RevisionIs(Entry.Key, Entry.Revision), KevaCondition.RevisionIs(claimKey, heldLock is null ? Entry.Revision : 0)];

    /// <summary>Runs the transaction, and deletes the job and the claim, all atomically.</summary>
    /// <exception cref="OperationCanceledException">The claim is lost.</exception>
    public async Task<KevaTransactionResult> FinishAsync(KevaTransaction effects)
    {
        if (ended.IsCancellationRequested)
        {
            throw new InvalidOperationException("The job is finished already, or its attempt has ended.");
        }

        HasTriedToFinish = true;
        var result = await TryFinishDespiteOverloadAsync(effects).ConfigureAwait(false);
        if (result.Succeeded)
        {
            return result;
        }

        // The answer does not say which condition has failed.
        var check = new KevaTransaction { If = IsHeld, Then = [KevaCommand.Get(claimKey)] };
        if (effects.If.Count > 0 && (await context.Client.TransactAsync(check).ConfigureAwait(false)).Succeeded)
        {
            return result;
        }

        _ = lost.CancelAsync();
        throw new OperationCanceledException("The worker has lost its claim on the job.", LostToken);
    }

    /// <summary>Like <see cref="FinishAsync"/>, but a lost claim is only a failed condition, and no refusal is repeated.</summary>
    public async Task<KevaTransactionResult> TryFinishAsync(KevaTransaction effects)
    {
        var result = await SendFinishAsync(effects).ConfigureAwait(false);
        if (!result.Succeeded)
        {
            return result;
        }

        await StopRenewingAsync().ConfigureAwait(false);
        return result with { Results = [.. result.Results.TakeLast(effects.Then.Count)] };
    }

    public async ValueTask DisposeAsync()
    {
        await StopRenewingAsync().ConfigureAwait(false);
        ended.Dispose();
        lost.Dispose();
        if (heldLock is not null)
        {
            await heldLock.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<KevaTransactionResult> SendFinishAsync(KevaTransaction effects)
    {
        var finish = new KevaTransaction
        {
            If = [.. IsHeld, .. effects.If],
            Then = [.. JobDeletion.CommandsFor(Entry), KevaCommand.Delete(claimKey), .. effects.Then],
        };
        isFinishing = true;
        try
        {
            var result = await context.Client.TransactAsync(finish).ConfigureAwait(false);
            IsFinished |= result.Succeeded;
            return result;
        }
        finally
        {
            isFinishing = IsFinished;
        }
    }

    /// <summary>A job that is not finished runs again, which would only add to the overload.</summary>
    private async Task<KevaTransactionResult> TryFinishDespiteOverloadAsync(KevaTransaction effects)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await TryFinishAsync(effects).ConfigureAwait(false);
            }
            catch (KevaException refusal) when (refusal.Reason == ErrorReasons.Overloaded && attempt < MaxFinishAttempts)
            {
                // Nothing was done, and the client has already waited for a while.
                if (lost.IsCancellationRequested || Interruption.IsCancellationRequested)
                {
                    throw;
                }
            }
        }
    }

    private async Task StopRenewingAsync()
    {
        await ended.CancelAsync().ConfigureAwait(false);
        await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lost.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    private TimeSpan TimeLeftSince(long asked, int fraction = 1) =>
        TimeSpan.FromTicks(Math.Max(0, ((context.Options.ClaimTime / fraction) - context.Clock.GetElapsedTime(asked)).Ticks));

    private async Task RenewAsync(long asked)
    {
        while (true)
        {
            await Task.Delay(TimeLeftSince(asked, RenewalsPerClaimTime), context.Clock, ended.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ended.IsCancellationRequested || lost.IsCancellationRequested)
            {
                return;
            }

            try
            {
                asked = context.Clock.GetTimestamp();
                var renewal = context.Client is KevaClient client
                    ? client.RenewAsync(claimKey, context.Options.ClaimTime, Entry.Revision, ended.Token)
                    : context.Client.TryTouchAsync(claimKey, context.Options.ClaimTime, Entry.Revision, ended.Token);
                if (await renewal.ConfigureAwait(false))
                {
                    lost.CancelAfter(TimeLeftSince(asked));
                }
                else if (!isFinishing)
                {
                    // The token's callbacks may run the rest of the handler, which waits for this method.
                    _ = lost.CancelAsync();
                }
            }
            catch (KevaException exception)
            {
                context.Log.LogTrouble(context.Keys.Name, exception.Message);
            }
        }
    }
}
