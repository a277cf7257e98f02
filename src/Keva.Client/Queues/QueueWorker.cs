namespace Keva.Client.Queues;

/// <summary>A worker's loop: finds free jobs, and starts them. Only the jobs run concurrently, so the loop's state needs no lock.</summary>
internal sealed class QueueWorker(WorkerContext context, Func<JobClaim, CancellationToken, Task> handler)
{
    private readonly QueueScanner scanner = new(context);
    private readonly JobPicker picker = new(context.Clock, Random.Shared);
    private readonly JobRunner runner = new(context, handler);
    private readonly Dictionary<string, Task<JobOutcome>> running = new(StringComparer.Ordinal);

    // One task for each job that counts towards the concurrency.
    private readonly List<Task> busy = [];

    /// <summary>Whether to stop once the queue has no jobs, not even delayed or running ones.</summary>
    public bool StopsWhenEmpty { get; init; }

    public bool HasFoundQueueEmpty { get; private set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var watch = new QueueWatch(context, stop.Token);
        try
        {
            while (!await TryWorkAsync(watch, stop.Token).ConfigureAwait(false))
            {
                await Task.Delay(WorkerContext.ErrorPause, context.Clock, stop.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // This is the usual end of a worker.
        }
        catch (KevaException exception) when (exception.Message.Contains("are not together", StringComparison.Ordinal))
        {
            // Only a cluster that was not upgraded refuses. The node's own advice would bring back only a part of the queue.
            var advice = $"The keys of the queue '{context.Keys.Name}' are spread, so no worker can claim a job. The jobs are safe. "
                + $"Run keva cluster upgrade, or bring the keys together: keva unspread {context.Keys.Prefix}";
            throw new KevaException(exception.Code, advice, exception) { Status = exception.Status };
        }
        finally
        {
            await Task.WhenAll([stop.CancelAsync(), watch.Ended, .. running.Values]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns true if the worker is done, and false if the cluster is unavailable.</summary>
    private async Task<bool> TryWorkAsync(QueueWatch watch, CancellationToken stop)
    {
        try
        {
            await ProbeAsync(stop).ConfigureAwait(false);
            while (true)
            {
                await WaitForJobsAsync(() => busy.Count < context.Options.Concurrency, stop).ConfigureAwait(false);
                if (picker.Take() is { } job)
                {
                    await StartAsync(job, stop).ConfigureAwait(false);
                    continue;
                }

                watch.Reset();
                var scan = await scanner.ScanAsync(picker.Wanted, running.Keys, stop).ConfigureAwait(false);
                picker.Refill(scan.Free);
                HasFoundQueueEmpty = scan.IsEmpty && running.Count == 0;
                if (StopsWhenEmpty && HasFoundQueueEmpty)
                {
                    return true;
                }

                if (scan.Free.Count == 0)
                {
                    await watch.WaitAsync(scan, running.Values).ConfigureAwait(false);
                }
            }
        }
        catch (KevaException exception) when (exception.IsTransient || exception.Status >= 500)
        {
            context.Log.LogTrouble(context.Keys.Name, exception.Message);
            return false;
        }
    }

    /// <summary>
    /// Sends a transaction like a claim, which changes nothing. A wrong layout or a missing right then shows before the first job comes.
    /// The node also notes the transaction, so <c>keva spread</c> keeps even an idle queue together.
    /// </summary>
    private Task<KevaTransactionResult> ProbeAsync(CancellationToken stop) => context.Client.TransactAsync(
        new KevaTransaction { If = [KevaCondition.IsMissing(context.Keys.Jobs)], Then = [KevaCommand.Delete(context.Keys.Claims)] }, stop);

    private async Task StartAsync(ListedJob job, CancellationToken stop)
    {
        // A job that kills its worker also uses up the attempts of the jobs beside it. So each of these has its last attempt alone.
        var runsAlone = job.WasClaimed && job.NextAttempt == context.Options.MaxAttempts;
        if (runsAlone)
        {
            await WaitForJobsAsync(() => running.Count == 0, stop).ConfigureAwait(false);
        }

        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var attempt = Task.Run(() => runner.RunAsync(job, () => idle.TrySetResult(), stop), CancellationToken.None);
        running.Add(job.Id, attempt);
        busy.Add(Task.WhenAny(attempt, idle.Task));
        if (runsAlone)
        {
            await WaitForJobsAsync(() => running.Count == 0, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Also takes the outcomes of the jobs that have ended.</summary>
    private async Task WaitForJobsAsync(Func<bool> until, CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            busy.RemoveAll(static job => job.IsCompleted);
            foreach (var (id, task) in running.Where(static job => job.Value.IsCompleted))
            {
                running.Remove(id);
                OnOutcome(id, await task.ConfigureAwait(false));
            }

            if (until())
            {
                return;
            }

            await Task.WhenAny(busy.Count > 0 ? busy : running.Values).ConfigureAwait(false);
        }
    }

    private void OnOutcome(string id, JobOutcome outcome)
    {
        if (outcome.LostRace)
        {
            picker.OnLostRace();
        }

        if (outcome.SkipFor > TimeSpan.Zero)
        {
            scanner.Skip(id, outcome.SkipFor);
        }
    }
}
