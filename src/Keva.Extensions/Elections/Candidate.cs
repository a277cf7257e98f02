using Keva.Client;
using Microsoft.Extensions.Logging;

namespace Keva.Extensions.Elections;

/// <summary>Waits for an election's lock, runs the leader's work while it holds the lock, and then waits again.</summary>
internal sealed partial class Candidate(
    IServiceProvider services,
    KevaClient client,
    string name,
    KevaLeaderOptions options,
    Func<long, CancellationToken, Task> work,
    ILogger logger) : StoppableService(services)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxRequestTimeout = TimeSpan.FromSeconds(15);

    protected override async Task RunAsync(CancellationToken stop)
    {
        // If a node hangs, a renewal must reach another node before the lease is over.
        var asking = client.WithTimeout(options.LeaseTime < MaxRequestTimeout ? options.LeaseTime : MaxRequestTimeout);
        var wanted = new KevaLockOptions { Wait = null, TimeToLive = options.LeaseTime, HolderName = options.HolderName };
        string? lastError = null;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await using var lease = await asking.TryAcquireLockAsync(name, wanted, stop).ConfigureAwait(false);
                lastError = null;
                await LeadAsync(lease!, stop).ConfigureAwait(false);
            }
            catch (KevaException exception)
            {
                var level = exception.IsTransient ? LogLevel.Warning : LogLevel.Error;
                LogCannotStand(exception.Code == lastError ? LogLevel.Debug : level, name, exception.Message);
                lastError = exception.Code;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }

            await Task.Delay(RetryInterval, client.Runtime.Clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task LeadAsync(KevaLock lease, CancellationToken stopping)
    {
        using var term = CancellationTokenSource.CreateLinkedTokenSource(stopping, lease.LostToken);
        LogLeads(name, lease.Fence);
        try
        {
            await work(lease.Fence, term.Token).ConfigureAwait(false);
            await Task.Delay(Timeout.InfiniteTimeSpan, client.Runtime.Clock, term.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (term.IsCancellationRequested)
        {
            LogNoLongerLeads(name);
        }
        catch (Exception exception)
        {
            LogResigns(exception, name);
        }
    }

    [LoggerMessage(70, LogLevel.Information, "This instance leads '{Election}' with the fence {Fence}.")]
    private partial void LogLeads(string election, long fence);

    [LoggerMessage(71, LogLevel.Information, "This instance no longer leads '{Election}'.")]
    private partial void LogNoLongerLeads(string election);

    [LoggerMessage(72, LogLevel.Error, "The leader's work has failed, so this instance resigns from '{Election}'.")]
    private partial void LogResigns(Exception exception, string election);

    [LoggerMessage(EventId = 73, Message = "This instance cannot take part in the election '{Election}', and keeps trying: {Reason}")]
    private partial void LogCannotStand(LogLevel level, string election, string reason);
}
