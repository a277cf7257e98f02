namespace Keva.Journal.Storage;

/// <summary>
/// Runs one action after the other on a thread that may block. The thread exists only while there is work, so an idle space has none. An
/// action must not throw, because that would end the process.
/// </summary>
internal sealed class WorkerThread(string name)
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleWorkDelay = TimeSpan.FromSeconds(3);

    private readonly object gate = new();
    private readonly Queue<Action> queue = [];
    private volatile Thread? thread;
    private Action? idleWork;
    private bool completed;

    /// <summary>Adds an action. After <see cref="Complete"/>, returns false and does not run the action.</summary>
    public bool TryPost(Action work)
    {
        lock (gate)
        {
            if (completed)
            {
                return false;
            }

            if (thread is null)
            {
                var started = new Thread(Run) { Name = name, IsBackground = true };
                started.UnsafeStart();
                thread = started;
            }

            queue.Enqueue(work);
            Monitor.Pulse(gate);
            return true;
        }
    }

    /// <summary>
    /// Runs the action after some seconds without work, unless <see cref="Complete"/> comes first. A second call replaces the action. Call
    /// this only from an action.
    /// </summary>
    public void RunWhenIdle(Action work) => idleWork = work;

    /// <summary>Accepts no more actions. The thread ends after it has run the accepted ones.</summary>
    public void Complete()
    {
        lock (gate)
        {
            completed = true;
            Monitor.Pulse(gate);
        }
    }

    /// <summary>After <see cref="Complete"/>, waits until all actions have run. Do not call this from an action.</summary>
    public void Join() => thread?.Join();

    private void Run()
    {
        while (Take() is { } work)
        {
            work();
        }
    }

    private Action? Take()
    {
        lock (gate)
        {
            if (queue.Count == 0 && !completed)
            {
                Monitor.Wait(gate, idleWork is null ? IdleTimeout : IdleWorkDelay);
            }

            if (queue.Count == 0 && !completed && idleWork is not null)
            {
                queue.Enqueue(idleWork);
                idleWork = null;
            }

            thread = queue.TryDequeue(out var work) ? thread : null;
            return work;
        }
    }
}
