namespace Keva.Client.Queues;

/// <summary>
/// Wakes an idle worker when its queue changes. The watch stays open between two waits, because each new watch needs a new connection.
/// It ends by itself while the worker is busy with a backlog.
/// </summary>
internal sealed class QueueWatch(WorkerContext context, CancellationToken stop)
{
    private const int MaxEventsWithoutWait = 256;

    private volatile TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int eventsWithoutWait;

    /// <summary>Completes when the current watch has ended.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Call this before each scan. Only later changes then end the wait.</summary>
    public void Reset() => changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Waits until another scan may find a free job, or until a running job ends.</summary>
    public async Task WaitAsync(QueueScan scan, IEnumerable<Task> running)
    {
        Volatile.Write(ref eventsWithoutWait, 0);
        if (Ended.IsCompleted)
        {
            await Ended.ConfigureAwait(false);
            Ended = WatchAsync(scan.Revision);
        }

        using var timer = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var timeout = Task.Delay(scan.RescanAfter + TimeSpan.FromMilliseconds(1), context.Clock, timer.Token);
        await Task.WhenAny([changed.Task, Ended, timeout, .. running]).ConfigureAwait(false);
        await timer.CancelAsync().ConfigureAwait(false);
    }

    private async Task WatchAsync(long since)
    {
        try
        {
            await foreach (var _ in context.Client.WatchAsync(context.Keys.Prefix, since, stop).ConfigureAwait(false))
            {
                changed.TrySetResult();
                if (Interlocked.Increment(ref eventsWithoutWait) > MaxEventsWithoutWait)
                {
                    return;
                }
            }
        }
        catch (KevaException exception)
        {
            context.Log.LogTrouble(context.Keys.Name, exception.Message);
            await Task.Delay(WorkerContext.ErrorPause, context.Clock, stop).ConfigureAwait(false);
        }
    }
}
