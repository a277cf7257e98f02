using Keva.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Keva.Extensions.Queues;

/// <summary>Runs a <see cref="RecurringJob{T}"/> as long as the application runs.</summary>
internal sealed partial class HostedSchedule<T>(
    IServiceProvider services, KevaQueue<T> queue, string name, CronSchedule schedule, Func<DateTimeOffset, T> create)
    : StoppableService(services)
{
    // A node tells its time in whole seconds, and updates that text once a second.
    private static readonly TimeSpan NodeTimeLag = TimeSpan.FromSeconds(2);

    // Timers do not follow a clock that is set, so the service looks at the clock at least this often.
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(5);

    private readonly TimeProvider clock = services.GetService<TimeProvider>() ?? queue.Runtime.Clock;
    private readonly ILogger logger = services.GetRequiredService<ILogger<KevaQueue<T>>>();

    protected override async Task RunAsync(CancellationToken stop)
    {
        var job = new RecurringJob<T>(queue, name, schedule, create);
        while (!stop.IsCancellationRequested)
        {
            var pause = ErrorPause;
            try
            {
                var now = await ReadTimeAsync(stop).ConfigureAwait(false);
                var began = clock.GetTimestamp();
                var left = await job.AddDueAsync(now, stop).ConfigureAwait(false) - now - clock.GetElapsedTime(began);
                pause = TimeSpan.FromTicks(Math.Clamp((left ?? MaxPause).Ticks, MinPause.Ticks, MaxPause.Ticks));
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception exception)
            {
                // An exception would stop the whole application.
                var level = exception is KevaException { IsTransient: true } ? LogLevel.Warning : LogLevel.Error;
                LogFailed(logger, level, exception is KevaException ? null : exception, name, exception.Message);
            }

            await Task.Delay(pause, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    [LoggerMessage(EventId = 67, Message = "The recurring job {Name} cannot be added now, and this instance will try again: {Reason}")]
    private static partial void LogFailed(ILogger logger, LogLevel level, Exception? exception, string name, string reason);

    /// <summary>The earlier of this machine's time and a node's time. So one clock that is far ahead uses up no occurrence.</summary>
    private async Task<DateTimeOffset> ReadTimeAsync(CancellationToken stop)
    {
        var limit = queue.Client is KevaClient client ? await client.ReadNodeTimeAsync(stop).ConfigureAwait(false) + NodeTimeLag : null;
        var now = clock.GetUtcNow();
        return limit < now ? limit.Value : now;
    }
}
