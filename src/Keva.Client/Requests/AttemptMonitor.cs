namespace Keva.Client.Requests;

/// <summary>Probes the node of an attempt that takes long, until the attempt ends or the client leaves that node.</summary>
internal sealed class AttemptMonitor : IDisposable
{
    private readonly Lock gate = new();
    private readonly ReadinessProbes probes;
    private readonly Uri node;
    private readonly CancellationTokenSource? attempt;
    private readonly ITimer timer;
    private bool isDisposed;

    /// <param name="attempt">Cancelled when the client leaves the node; null to let the attempt run on.</param>
    public AttemptMonitor(ReadinessProbes probes, Uri node, CancellationTokenSource? attempt, TimeProvider clock)
    {
        this.probes = probes;
        this.node = node;
        this.attempt = attempt;
        lock (gate)
        {
            timer = clock.CreateTimer(
                static monitor => _ = ((AttemptMonitor)monitor!).CheckAsync(), this, ReadinessProbes.Interval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>After this call, the monitor cancels nothing, so another attempt can reuse the token source.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer.Dispose();
        }
    }

    private async Task CheckAsync()
    {
        var hasLeft = await probes.TryLeaveAsync(node).ConfigureAwait(false);
        lock (gate)
        {
            if (isDisposed)
            {
                return;
            }

            if (hasLeft)
            {
                _ = attempt?.CancelAsync();
            }
            else
            {
                timer.Change(ReadinessProbes.Interval, Timeout.InfiniteTimeSpan);
            }
        }
    }
}
