namespace Keva.Node.Group.State;

/// <summary>
/// A parallel loop that the calling thread finishes alone if no helper comes. <see cref="Parallel.For(int, int, Action{int})"/> waits for
/// its helpers even if they have not started, so it stands still while an application keeps the thread pool busy.
/// </summary>
internal sealed class ParallelLoop
{
    // Limits how many helpers each loop leaves in the queue of a busy thread pool.
    private const int MaxHelpers = 7;

    private readonly int count;
    private readonly Action<int> step;
    private readonly object gate = new();
    private int working;
    private int taken;

    private ParallelLoop(int count, Action<int> step)
    {
        this.count = count;
        this.step = step;
    }

    /// <summary>Runs the step for each number below the count, with the help of the thread pool. The step must not throw.</summary>
    public static void Run(int count, Action<int> step) => Run(
        count,
        step,
        Math.Min(Environment.ProcessorCount - 1, MaxHelpers),
        helper => ThreadPool.UnsafeQueueUserWorkItem(work => work(), helper, preferLocal: false));

    /// <param name="start">Runs a helper on another thread, at any later time.</param>
    internal static void Run(int count, Action<int> step, int helpers, Action<Action> start)
    {
        var loop = new ParallelLoop(count, step);
        for (var i = 0; i < Math.Min(helpers, count - 1); i++)
        {
            start(loop.Work);
        }

        loop.Work();
        lock (loop.gate)
        {
            while (loop.working > 0)
            {
                Monitor.Wait(loop.gate);
            }
        }
    }

    private void Work()
    {
        lock (gate)
        {
            working++;
        }

        for (int number; (number = Interlocked.Increment(ref taken) - 1) < count;)
        {
            step(number);
        }

        lock (gate)
        {
            working--;
            Monitor.Pulse(gate);
        }
    }
}
