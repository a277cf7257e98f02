using System.Globalization;
using Keva.Client;
using Keva.Extensions;

namespace Reports;

/// <summary>
/// Writes a report every second. Only the leader writes: the instance that holds the lock. If the leader stops or is cut off, another
/// instance takes over.
/// </summary>
internal sealed partial class ReportWriter(IKevaClient keva, ILogger<ReportWriter> logger) : IKevaLeader
{
    private const string LastReport = "reports/last";

    public async Task LeadAsync(long fence, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            // Write only if the key has not changed since the read. So a leader that was paused and lost the lock overwrites nothing.
            var last = await keva.GetAsync(LastReport, cancellationToken);
            var number = last is null ? 1 : int.Parse(last.Text, CultureInfo.InvariantCulture) + 1;
            var text = number.ToString(CultureInfo.InvariantCulture);
            if (await keva.TrySetAsync(LastReport, text, last?.Revision ?? 0, cancellationToken: cancellationToken) is not null)
            {
                LogReport(number);
            }
        }
    }

    [LoggerMessage(LogLevel.Information, "Report {Number} is written.")]
    private partial void LogReport(int number);
}
