using Keva.Node.Base;
using Keva.Node.Dispatch;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Telemetry.Warnings;

/// <summary>
/// Checks the node for problems once a second, and passes the findings to the <see cref="WarningRegistry"/>. This class has a thread of its
/// own, so it also works if the thread pool is blocked. On an idle node, it does not wake the pool.
/// </summary>
/// <param name="measure">Returns the state of the node. It must not wait for anything.</param>
/// <param name="rules">The rules to check.</param>
/// <param name="registry">Receives the results.</param>
/// <param name="logger">Logs if the checks fail.</param>
internal sealed class WarningMonitor(
    Func<NodeMeasurements> measure, IReadOnlyList<IWarningRule> rules, WarningRegistry registry, ILogger logger) : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // Held during a check, so that no check runs after Dispose, when the objects that it reads may be gone.
    private readonly Lock gate = new();
    private ThreadTimer? timer;
    private bool isDisposed;

    public void Start(TimeProvider clock)
    {
        lock (gate)
        {
            timer = new ThreadTimer(OnTimer, clock, "keva-warnings");
            timer.Change(Interval, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            timer?.Dispose();
        }
    }

    private void OnTimer()
    {
        lock (gate)
        {
            if (isDisposed)
            {
                return;
            }

            try
            {
                Check();
                timer!.Change(Interval, Timeout.InfiniteTimeSpan);
            }
            catch (Exception exception)
            {
                // A bug in a rule must not stop a working node. But the checks stop for good after this exception, and the node will raise
                // no further warnings. So log the exception.
                NodeLog.WatchFailed(logger, exception);
            }
        }
    }

    private void Check()
    {
        var measurements = measure();
        registry.Update(rules.Select(rule => (rule.Code, rule.Evaluate(measurements))), measurements.Now, measurements.WallClock);
    }
}
