using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Keva.Extensions;

/// <summary>
/// A background service that stops as soon as the application begins to stop. The host stops its services one after the other, so
/// otherwise this service would take new work while the web server drains.
/// </summary>
internal abstract class StoppableService(IServiceProvider services) : BackgroundService
{
    protected IServiceProvider Services => services;

    protected abstract Task RunAsync(CancellationToken stop);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var applicationStopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? CancellationToken.None;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, applicationStopping);
        await RunAsync(stop.Token).ConfigureAwait(false);
    }
}
