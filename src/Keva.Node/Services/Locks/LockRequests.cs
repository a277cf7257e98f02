namespace Keva.Node.Services.Locks;

/// <summary>
/// Keeps track of the requests for locks on this node. All requests of one session for the same lock share one entry in the lock's queue.
/// That entry is removed only when the last of these requests gives up. If there is no leader at that time, this class removes the entry
/// later. If the entry stayed in the queue, the session would get the lock without knowing it.
/// </summary>
/// <param name="clock">Measures the pauses between attempts.</param>
internal sealed class LockRequests(TimeProvider clock)
{
    /// <summary>
    /// How long this node keeps trying to remove an entry from a queue. After that, the entry remains until its session ends.
    /// </summary>
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();
    private readonly Dictionary<(UInt128 Session, string Name), int> inFlight = [];
    private readonly Dictionary<(UInt128 Session, string Name), Func<Task<bool>>> abandoned = [];
    private readonly CancellationTokenSource stopping = new();
    private readonly TaskCompletionSource allEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int openCount;

    /// <summary>Cancelled when the node stops. This ends all waits.</summary>
    public CancellationToken Stopping => stopping.Token;

    public LockRequest Begin(UInt128 session, string name)
    {
        lock (gate)
        {
            openCount++;
            inFlight[(session, name)] = inFlight.GetValueOrDefault((session, name)) + 1;
            return new LockRequest(this, session, name);
        }
    }

    /// <summary>
    /// Ends all waits. Returns when the sessions have left the lock queues, or when <paramref name="deadline"/> is cancelled.
    /// </summary>
    public async Task StopAsync(CancellationToken deadline)
    {
        stopping.Cancel();
        lock (gate)
        {
            CompleteIfAllEnded();
        }

        using var registration = deadline.Register(() => allEnded.TrySetResult());
        await allEnded.Task;
    }

    /// <summary>
    /// Called when the request gets an entry in the queue. If an earlier request gave up but could not remove this entry, the new request
    /// takes the entry over.
    /// </summary>
    internal void OnJoined(LockRequest request)
    {
        lock (gate)
        {
            abandoned.Remove((request.Session, request.Name));
        }
    }

    /// <returns>True if the session has no other open request for the lock.</returns>
    internal bool OnGivenUp(LockRequest request)
    {
        var waiter = (request.Session, request.Name);
        lock (gate)
        {
            var others = inFlight[waiter] - 1;
            if (others > 0)
            {
                inFlight[waiter] = others;
                return false;
            }

            return inFlight.Remove(waiter);
        }
    }

    internal void OnEnded()
    {
        lock (gate)
        {
            openCount--;
            CompleteIfAllEnded();
        }
    }

    /// <summary>
    /// Keeps trying to remove the request's entry from the queue, for up to <see cref="CleanupTimeout"/>. Stops early if a newer request of
    /// the session takes over the entry.
    /// </summary>
    /// <param name="request">The request that had the entry.</param>
    /// <param name="leave">Removes the entry. Returns false if that failed.</param>
    internal async Task LeaveLaterAsync(LockRequest request, Func<Task<bool>> leave)
    {
        var waiter = (request.Session, request.Name);
        var startedAt = clock.GetTimestamp();
        lock (gate)
        {
            abandoned[waiter] = leave;
        }

        while (clock.GetElapsedTime(startedAt) < CleanupTimeout)
        {
            await Task.Delay(RetryInterval, clock, Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            lock (gate)
            {
                if (Stopping.IsCancellationRequested || abandoned.GetValueOrDefault(waiter) != leave)
                {
                    return;
                }

                if (inFlight.ContainsKey(waiter))
                {
                    continue;
                }
            }

            if (await leave())
            {
                break;
            }
        }

        lock (gate)
        {
            if (abandoned.GetValueOrDefault(waiter) == leave)
            {
                abandoned.Remove(waiter);
            }
        }
    }

    private void CompleteIfAllEnded()
    {
        if (openCount == 0 && Stopping.IsCancellationRequested)
        {
            allEnded.TrySetResult();
        }
    }
}

/// <summary>A request for a lock. It lasts until it gets the lock or gives up.</summary>
internal sealed class LockRequest(LockRequests requests, UInt128 session, string name) : IDisposable
{
    private bool hasGivenUp;

    public UInt128 Session => session;

    public string Name => name;

    /// <summary>Records that the request has an entry in the queue. The entry may be left over from an earlier request.</summary>
    public void Join() => requests.OnJoined(this);

    /// <returns>True if no other request of the session needs the entry in the queue.</returns>
    public bool GiveUp()
    {
        hasGivenUp = true;
        return requests.OnGivenUp(this);
    }

    public void Dispose()
    {
        if (!hasGivenUp)
        {
            GiveUp();
        }

        requests.OnEnded();
    }
}
