using System.Globalization;
using Keva.Client;

namespace Reports;

/// <summary>
/// Writes a report every second. Only the leader writes: the instance that holds the lock. If the leader stops or is cut off, another
/// instance takes over.
/// </summary>
internal sealed partial class ReportWriter(IKevaClient keva, ILogger<ReportWriter> logger) : BackgroundService
{
    private const string Lock = "reports";
    private const string LastReport = "reports/last";

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await using var leadership = await keva.AcquireLockAsync(Lock, cancellationToken: stoppingToken);
                LogLeads(leadership.Fence);
                using var term = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.LostToken);
                await LeadAsync(term.Token);
            }
            catch (OperationCanceledException)
            {
                // The application is stopping, or another instance is the leader now.
            }
            catch (KevaException exception)
            {
                LogNoCluster(exception.Message);
                await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task LeadAsync(CancellationToken term)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(term))
        {
            // Write only if the key has not changed since the read. So a leader that was paused and lost the lock overwrites nothing.
            var last = await keva.GetAsync(LastReport, term);
            var number = last is null ? 1 : int.Parse(last.Text, CultureInfo.InvariantCulture) + 1;
            if (await keva.TrySetAsync(
                LastReport, number.ToString(CultureInfo.InvariantCulture), last?.Revision ?? 0, cancellationToken: term) is not null)
            {
                LogReport(number);
            }
        }
    }

    [LoggerMessage(LogLevel.Information, "This instance leads (fence {Fence}).")]
    private partial void LogLeads(long fence);

    [LoggerMessage(LogLevel.Information, "Report {Number} is written.")]
    private partial void LogReport(int number);

    [LoggerMessage(LogLevel.Warning, "The cluster cannot be asked: {Reason}")]
    private partial void LogNoCluster(string reason);
}
