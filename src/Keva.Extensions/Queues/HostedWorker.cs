using Keva.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Keva.Extensions.Queues;

/// <summary>Runs a queue's worker as long as the application runs.</summary>
internal sealed partial class HostedWorker<T, THandler>(IServiceProvider services, string name, KevaWorkerOptions options)
    : StoppableService(services)
    where THandler : class, IKevaJobHandler<T>
{
    private const int SecondsAfterRefusal = 5;

    private readonly KevaQueue<T> queue = services.GetRequiredKeyedService<KevaQueue<T>>(name);

    protected override async Task RunAsync(CancellationToken stop)
    {
        var logger = options.Logger ?? Services.GetRequiredService<ILogger<KevaQueue<T>>>();
        var hosted = options with { Logger = logger, StopTimeout = FitIntoShutdown(options.StopTimeout) };
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await queue.WorkAsync(HandleAsync, hosted, stop).ConfigureAwait(false);
            }
            catch (KevaException exception)
            {
                // An operator can mend the layout or the rights. An exception would stop the whole application.
                LogRefused(logger, name, exception.Message);
                await Task.Delay(TimeSpan.FromSeconds(SecondsAfterRefusal), queue.Runtime.Clock, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(66, LogLevel.Error, "The cluster refuses the worker of the queue {Queue}, which runs no jobs meanwhile: {Reason}")]
    private static partial void LogRefused(ILogger logger, string queue, string reason);

    /// <summary>Leaves the worker a part of the host's time to hand its cancelled jobs back.</summary>
    private TimeSpan FitIntoShutdown(TimeSpan wanted)
    {
        var limit = Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
        return limit == Timeout.InfiniteTimeSpan || wanted < limit * 0.8 ? wanted : limit * 0.8;
    }

    private async Task HandleAsync(KevaJob<T> job, CancellationToken cancellation)
    {
        await using var scope = Services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(job, cancellation).ConfigureAwait(false);
    }
}
