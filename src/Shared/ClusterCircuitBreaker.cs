using System.Diagnostics;
using Keva.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Keva.Extensions;

/// <summary>
/// A circuit breaker. After one call has timed out, all further calls fail at once. Meanwhile, a background task probes the cluster until
/// the cluster is available again. A timeout does not open the breaker if the cluster answered another call while the failed call was
/// waiting.
/// </summary>
/// <param name="calls">A name for the calls that this breaker guards. It appears in log messages.</param>
/// <param name="probe">Tests the cluster with a request of the kind that this breaker guards. The request must change nothing.</param>
/// <param name="clock">Measures the pauses between two probes.</param>
/// <param name="logger">Logs the beginning and the end of an outage; null for no log.</param>
/// <param name="parent">
/// A second breaker, or null for none. While that breaker is open, the calls of this breaker are blocked, too. If a call through this
/// breaker finds the cluster unavailable, and no call through either breaker has succeeded while that call was waiting, both breakers open.
/// A full disk opens only this breaker.
/// </param>
internal sealed partial class ClusterCircuitBreaker(
    string calls, Func<Task> probe, TimeProvider clock, ILogger? logger = null, ClusterCircuitBreaker? parent = null)
{
    private const int DiskFull = 507;

    // The first pause before a probe is short, because most outages are leader elections, which end quickly.
    private static readonly TimeSpan MinBackoff = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(1);

    private readonly ILogger logger = logger ?? NullLogger.Instance;
    private KevaException? reason;
    private long answers;

    private KevaException? Reason => Volatile.Read(ref reason) ?? parent?.Reason;

    private long Answers => Interlocked.Read(ref answers);

    /// <summary>Calls the cluster, unless it is known that the cluster cannot serve the call.</summary>
    /// <param name="call">The call.</param>
    /// <param name="isLong">
    /// Whether the call sends so much data that it can time out although the cluster is available. The timeout of such a call does not
    /// prove an outage. So while the call waits, the probe of the <c>wider</c> breaker tests whether the cluster answers.
    /// </param>
    /// <param name="addsData">Whether the call needs disk space. Other calls are also sent while the disks are full.</param>
    /// <exception cref="KevaException">This call has failed, or was not sent because an earlier call has failed.</exception>
    public async ValueTask<T> CallAsync<T>(Func<Task<T>> call, bool isLong = false, bool addsData = true)
    {
        if (Reason is { } known && (addsData || known.Status != DiskFull))
        {
            var message = $"The cluster does not answer this application, so the request was not sent. The last error was: {known.Message}";
            throw new KevaException(known.Code, message, known) { Status = known.Status };
        }

        var answersBefore = Answers;
        var parentAnswersBefore = parent?.Answers;
        var check = isLong ? parent?.CheckSoon() : null;
        try
        {
            var result = await call().ConfigureAwait(false);
            Interlocked.Increment(ref answers);
            return result;
        }
        catch (KevaException exception) when (IndicatesOutage(exception) && Answers == answersBefore)
        {
            var isAllSilent = parent?.Answers == parentAnswersBefore;
            if (isAllSilent && exception.Status != DiskFull)
            {
                parent?.Trip(exception);
            }

            if (isAllSilent || !(isLong && exception.Status == 0))
            {
                Trip(exception);
            }

            throw;
        }
        finally
        {
            check?.Dispose();
        }
    }

    /// <summary>
    /// Whether the error shows that the cluster is unavailable. The error "busy" does not count, because a busy cluster still serves other
    /// calls. Nor does a full store: it refuses quickly, and still takes writes that add no data.
    /// </summary>
    private static bool IndicatesOutage(KevaException exception) =>
        exception.Code == KevaException.NoAnswer || (exception.Status is 503 or DiskFull && exception.Code != "store_full");

    /// <summary>Sends the probe after a short pause, unless the caller disposes of the returned object first.</summary>
    private IDisposable CheckSoon() => clock.CreateTimer(state => _ = CheckAsync(), null, MinBackoff, Timeout.InfiniteTimeSpan);

    private async Task CheckAsync()
    {
        var asking = probe();
        await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (asking.IsCompletedSuccessfully)
        {
            Interlocked.Increment(ref answers);
        }
    }

    private void Trip(KevaException exception)
    {
        if (Interlocked.CompareExchange(ref reason, exception, null) is null)
        {
            LogBegin(calls, exception.Message);
            _ = WaitForRecoveryAsync();
        }
    }

    private async Task WaitForRecoveryAsync()
    {
        // The probes outlive the failed call, so keep them out of that call's trace.
        Activity.Current = null;
        var isOver = false;
        for (var backoff = MinBackoff; !isOver; backoff = backoff * 2 < MaxBackoff ? backoff * 2 : MaxBackoff)
        {
            await Task.Delay(backoff, clock).ConfigureAwait(false);
            try
            {
                await probe().ConfigureAwait(false);
                isOver = true;
            }
            catch (Exception exception)
            {
                // If the probe fails for a reason other than an unavailable cluster, close the breaker, because waiting would not fix that
                // failure. The next call fails in the same way, and its caller gets the exception.
                isOver = exception is not KevaException failure || !IndicatesOutage(failure);
            }
        }

        Volatile.Write(ref reason, null);
        LogEnd(calls);
    }

    [LoggerMessage(1, LogLevel.Warning, "The cluster does not serve {Calls}. Until it does, they fail at once. The reason: {Reason}")]
    private partial void LogBegin(string calls, string reason);

    [LoggerMessage(2, LogLevel.Information, "The cluster serves {Calls} again.")]
    private partial void LogEnd(string calls);
}
