using Keva.Node.Services;
using Keva.Simulator.World;

namespace Keva.Simulator.Ranges;

/// <summary>Makes calls that wait at a random node, for a client that gives up. A call or its cancellation may arrive late.</summary>
internal sealed class DelayedCalls(SimulatedCluster cluster, SeededRandom random)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(400);

    /// <summary>Returns false if the client has given up.</summary>
    public Task<bool> CallAsync(Func<NodeServices, CancellationToken, Task<bool>> call)
    {
        var answer = new TaskCompletionSource<bool>();
        var cancellation = new CancellationTokenSource();
        var timeout = DrawDelay();
        var arrival = random.Chance(0.5) ? timeout + random.Between(TimeSpan.Zero, MaxWait) : TimeSpan.Zero;
        cluster.After(timeout, () => answer.TrySetResult(false));
        cluster.After((arrival > timeout ? arrival : timeout) + DrawDelay(), cancellation.Cancel);
        cluster.After(arrival, () =>
        {
            if (random.Pick(cluster.Machines).Process is { Host.IsPaused: false } process)
            {
                process.TryUse(
                    services => new QueuedContext(cluster, process).Run(() => call(services, cancellation.Token)),
                    result => cluster.After(TimeSpan.Zero, () => answer.TrySetResult(result)));
            }
        });
        return answer.Task;
    }

    // Most delays are short, so that they end between two steps of a call.
    private TimeSpan DrawDelay() => random.Between(TimeSpan.Zero, MaxWait / random.Pick([1, 10, 50]));

    /// <summary>Like a thread pool, runs each continuation later. The reader of a watch must not run inside the watch's writer.</summary>
    private sealed class QueuedContext(SimulatedCluster cluster, SimulatedProcess process) : SynchronizationContext
    {
        public T Run<T>(Func<T> work)
        {
            var outer = Current;
            SetSynchronizationContext(this);
            try
            {
                return work();
            }
            finally
            {
                SetSynchronizationContext(outer);
            }
        }

        public override void Post(SendOrPostCallback d, object? state) => cluster.After(TimeSpan.FromMilliseconds(1), () => Run(() =>
        {
            if (!process.IsEnded)
            {
                d(state);
            }

            return true;
        }));
    }
}
