namespace Keva.Node.Dispatch;

/// <summary>
/// A timer that fires once, on a thread of its own. The timers of .NET hand each call to the thread pool. On an idle node, that wakes a
/// pool thread, which then searches for more work. That wake-up costs many times as much CPU time as the timer's callback.
/// </summary>
internal sealed class ThreadTimer : ITimer
{
    // Protects the timer's state. The timer's thread waits for Monitor.Pulse on this lock.
    private readonly object gate = new();
    private readonly TimeProvider time;
    private readonly Action callback;
    private long? dueTimestamp;
    private bool isDisposed;

    /// <param name="callback">Called on the timer's thread, one call after the other. A slow call delays the next ones.</param>
    /// <param name="time">The clock that decides when the timer is due. The thread waits in real time and then checks this clock.</param>
    /// <param name="threadName">
    /// The name of the thread in a debugger or a list of threads. Linux shows only the first 15 characters.
    /// </param>
    public ThreadTimer(Action callback, TimeProvider time, string threadName)
    {
        this.callback = callback;
        this.time = time;
        new Thread(Run) { IsBackground = true, Name = threadName }.UnsafeStart();
    }

    /// <exception cref="NotSupportedException">A period was given.</exception>
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        if (period != Timeout.InfiniteTimeSpan)
        {
            throw new NotSupportedException("this timer rings once");
        }

        lock (gate)
        {
            dueTimestamp = dueTime == Timeout.InfiniteTimeSpan
                ? null
                : time.GetTimestamp() + (long)(dueTime.TotalSeconds * time.TimestampFrequency);
            Monitor.Pulse(gate);
            return !isDisposed;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            Monitor.Pulse(gate);
        }
    }

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private void Run()
    {
        while (WaitUntilDue())
        {
            callback();
        }
    }

    /// <summary>Returns false if the timer has been disposed.</summary>
    private bool WaitUntilDue()
    {
        lock (gate)
        {
            while (!isDisposed)
            {
                if (dueTimestamp is not { } due)
                {
                    Monitor.Wait(gate);
                    continue;
                }

                var remaining = time.GetElapsedTime(time.GetTimestamp(), due);
                if (remaining <= TimeSpan.Zero)
                {
                    dueTimestamp = null;
                    return true;
                }

                // Rounded up to whole milliseconds. Otherwise the thread would wake up too early and have to wait again.
                Monitor.Wait(gate, (int)Math.Min(int.MaxValue, Math.Ceiling(remaining.TotalMilliseconds)));
            }

            return false;
        }
    }
}
