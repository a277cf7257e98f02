using System.Collections.Concurrent;
using Keva.Api;
using Keva.Client.Routing;
using Keva.Client.Telemetry;

namespace Keva.Client.Requests;

/// <summary>Lets the attempts of independent calls share a request.</summary>
internal interface IAttemptBatcher<T>
{
    /// <summary>Runs the call's next attempt. Returns null if no node has executed the attempt, which must then go alone.</summary>
    ValueTask<AttemptOutcome<T>?> AttemptAsync(Call call, CancellationToken cancellation);
}

/// <summary>
/// Runs conditional writes, deletes and transactions. The first few calls go alone, at once. While their requests are in flight, further
/// calls become transactions that share requests. Only attempts are shared. Each call keeps its own <see cref="Call"/>, and so its body,
/// its idempotency key, its retries and its timeout.
/// </summary>
internal sealed class BatchedTransactions : IAttemptBatcher<NodeAnswer>
{
    /// <summary>A larger call would gain little, and would delay the others.</summary>
    private const int MaxCallBytes = 16 * 1024;

    /// <summary>Nodes up to 1.1.0 lack the route for batches, and a proxy may refuse it. All calls then go alone for this long.</summary>
    private static readonly TimeSpan RefusalBackoff = TimeSpan.FromSeconds(10);

    private readonly Requester requester;
    private readonly KeyRequests keys;
    private readonly KeyGroup? group;
    private readonly CallBatcher<WaitingAttempt> batcher;

    // Requests that end together would otherwise split the waiting calls among them.
    private readonly Lock taking = new();
    private long refused;
    private int batchesWithoutPlace;

    public BatchedTransactions(Requester requester, KeyRequests keys, KeyGroup? group)
    {
        (this.requester, this.keys, this.group) = (requester, keys, group);
        batcher = new(TakeBatch, SendAsync, requester.Clock, group) { MayOvertake = () => Volatile.Read(ref batchesWithoutPlace) == 0 };
    }

    private bool IsPaused => Volatile.Read(ref refused) is not 0 and var since && requester.Clock.GetElapsedTime(since) < RefusalBackoff;

    public Task<long?> TrySetAsync(string key, ReadOnlyMemory<byte> value, long ifRevision, TimeSpan? ttl, CancellationToken cancellation)
    {
        return RunAsync(value.Length <= MaxCallBytes && ifRevision >= 0, AloneAsync, SharedAsync);

        Task<long?> AloneAsync() => keys.TrySetAsync(key, value, ifRevision, ttl, cancellation);

        async Task<long?> SharedAsync()
        {
            RequestText.CheckKey(key);
            var set = new KevaTransaction { If = [KevaCondition.RevisionIs(key, ifRevision)], Then = [KevaCommand.Set(key, value, ttl)] };
            try
            {
                var result = await ShareAsync("set", set, cancellation).ConfigureAwait(false);
                return result.Succeeded ? result.Revision : null;
            }
            catch (KevaException refusal) when (refusal.Code == "value_too_large")
            {
                // The transaction names the key twice, so it can exceed a limit that the plain request meets.
                return await AloneAsync().ConfigureAwait(false);
            }
        }
    }

    public Task<bool> DeleteAsync(string key, long? ifRevision, CancellationToken cancellation)
    {
        return RunAsync(isSmall: true, () => keys.DeleteAsync(key, ifRevision, cancellation), SharedAsync);

        // With a single command, the idempotency record would keep the deleted value in memory.
        async Task<bool> SharedAsync()
        {
            RequestText.CheckKey(key);
            var delete = KevaCommand.Delete(key);
            KevaCondition[] conditions = ifRevision is { } revision ? [KevaCondition.RevisionIs(key, revision)] : [];
            var result = await ShareAsync("delete", new() { If = conditions, Then = [delete, delete] }, cancellation).ConfigureAwait(false);
            return result is { Succeeded: true, Results: [not null, ..] };
        }
    }

    public Task<KevaTransactionResult> TransactAsync(KevaTransaction transaction, CancellationToken cancellation)
    {
        var request = KeyRequests.RequestFor(transaction);
        return RunAsync(
            IsSmall(request),
            () => keys.TransactAsync(transaction, request, batcher: null, cancellation),
            () => keys.TransactAsync(transaction, request, this, cancellation));
    }

    public async ValueTask<AttemptOutcome<NodeAnswer>?> AttemptAsync(Call call, CancellationToken cancellation)
    {
        // An answer may have been lost because of the batch: a proxy can hold back all answers until the slowest one is there.
        if (IsPaused || !IsSmall(call.Request) || call.LastFailure is { MayHaveActed: true })
        {
            return null;
        }

        cancellation.ThrowIfCancellationRequested();
        var left = requester.FairTimeLeft(call);
        var attempt = new WaitingAttempt(call, requester.Clock, cancellation);
        call.OnWaited(refusal: null);
        batcher.Add(attempt);
        await ((Task)attempt.Task).WaitAsync(Call.ForTimer(left), requester.Clock, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!attempt.Task.IsCompleted)
        {
            attempt.GiveUp();
            cancellation.ThrowIfCancellationRequested();
        }

        var outcome = await attempt.Task.ConfigureAwait(false);
        call.OnWaited(outcome is null ? requester.Nodes.LatestRefusal : null);
        return outcome;
    }

    private static bool IsSmall(NodeRequest request) => request is { Body.Length: <= MaxCallBytes, Reads: <= BatchLimits.MaxReads };

    // A traced call goes alone, because a request passes only one trace on to the node.
    private Task<T> RunAsync<T>(bool isSmall, Func<Task<T>> alone, Func<Task<T>> shared)
    {
        if (!isSmall || ClientTelemetry.IsTraced || IsPaused)
        {
            return alone();
        }

        return batcher.TryBegin() ? batcher.EndAfterAsync(alone()) : shared();
    }

    private Task<KevaTransactionResult> ShareAsync(string operation, KevaTransaction transaction, CancellationToken cancellation) =>
        keys.TransactAsync(transaction, KeyRequests.RequestFor(transaction, operation), this, cancellation);

    private List<WaitingAttempt> TakeBatch(ConcurrentQueue<WaitingAttempt> waiting)
    {
        var attempts = new List<WaitingAttempt>(Math.Min(BatchLimits.MaxTransactions, waiting.Count));
        var (bytes, reads) = (0, 0);
        lock (taking)
        {
            while (attempts.Count < BatchLimits.MaxTransactions
                && waiting.TryPeek(out var next)
                && (bytes += BatchLines.LengthOf(next.Request)) <= BatchLines.MaxBytes
                && (reads += next.Request.Reads) <= BatchLimits.MaxReads
                && waiting.TryDequeue(out _))
            {
                attempts.Add(next);
            }
        }

        return attempts;
    }

    /// <summary>The task ends with the first answers, so that a slow call does not hold up the next batch.</summary>
    private Task SendAsync(List<WaitingAttempt> attempts)
    {
        var batch = new TransactionBatch(requester, group, attempts, () => Volatile.Write(ref refused, requester.Clock.GetTimestamp()));
        return Task.WhenAny(batch.FirstAnswers, SendInPlaceAsync(batch));
    }

    private async Task SendInPlaceAsync(TransactionBatch batch)
    {
        var (limiter, flow) = (requester.Limits?.Data, new Flow("batch", group?.Name, Folder: null));
        if (limiter is not null)
        {
            // Each call has its own deadline.
            Interlocked.Increment(ref batchesWithoutPlace);
            await limiter.EnterAsync(flow, Timeout.InfiniteTimeSpan, CancellationToken.None).ConfigureAwait(false);
            Interlocked.Decrement(ref batchesWithoutPlace);
        }

        if (IsPaused)
        {
            batch.Dissolve();
        }
        else
        {
            await batch.SendAsync().ConfigureAwait(false);
        }

        limiter?.Leave(flow);
    }
}
