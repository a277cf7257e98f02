using Keva.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Keva.Extensions.Queues;

/// <summary>Runs a queue's worker as long as the application runs.</summary>
internal sealed partial class HostedWorker<T, THandler>(IServiceProvider services, string name, KevaWorkerOptions options)
    : BackgroundService
    where THandler : class, IKevaJobHandler<T>
{
    private const int SecondsAfterRefusal = 5;

    private readonly KevaQueue<T> queue = services.GetRequiredKeyedService<KevaQueue<T>>(name);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var logger = options.Logger ?? services.GetRequiredService<ILogger<KevaQueue<T>>>();
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                await queue.WorkAsync(HandleAsync, options with { Logger = logger }, stoppingToken).ConfigureAwait(false);
            }
            catch (KevaException exception)
            {
                // An operator can mend the layout or the rights. An exception would stop the whole application.
                LogRefused(logger, name, exception.Message);
                await Task.Delay(TimeSpan.FromSeconds(SecondsAfterRefusal), stoppingToken)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    [LoggerMessage(66, LogLevel.Error, "The cluster refuses the worker of the queue {Queue}, which runs no jobs meanwhile: {Reason}")]
    private static partial void LogRefused(ILogger logger, string queue, string reason);

    private async Task HandleAsync(KevaJob<T> job, CancellationToken cancellation)
    {
        await using var scope = services.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<THandler>().HandleAsync(job, cancellation).ConfigureAwait(false);
    }
}
