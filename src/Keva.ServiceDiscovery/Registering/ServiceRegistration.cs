using Keva.Client;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Keva.ServiceDiscovery.Registering;

/// <summary>Keeps an instance registered while it is healthy: from the start of its web server until shortly before its stop.</summary>
/// <param name="given">The endpoints from the options; empty for those of the web server.</param>
internal sealed partial class ServiceRegistration(
    IServiceProvider services, string name, InstanceEndpoint[] given, KevaRegistrationOptions options, ILogger<ServiceRegistration> logger)
    : IHostedLifecycleService, IDisposable
{
    // The health check of Keva.Extensions has this tag. If it counted, an outage of Keva would unregister every instance.
    private const string KevaCheckTag = "keva";

    private static readonly TimeSpan ErrorPause = TimeSpan.FromSeconds(1);

    private readonly KevaClient client = services.GetRequiredKeyedService<KevaClient>(options.ClientName);
    private readonly CancellationTokenSource stop = new();
    private Task<bool> running = Task.FromResult(false);

    private TimeProvider Clock => client.Runtime.Clock;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var server = services.GetService<IServer>();
        var listening = server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        if (server is not null && listening.Count == 0 && given.Length == 0)
        {
            LogNoAddress(name);
            return Task.CompletedTask;
        }

        var endpoints = given.Length > 0
            ? given
            : [.. KestrelPorts.Read(services).ToEndpoints(ServerEndpoints.Of(listening, ServerEndpoints.FindOwnAddress))];
        if (endpoints.Length == 0)
        {
            throw new InvalidOperationException($"The service '{name}' listens on no TCP port. Name its URLs in the option Addresses.");
        }

        var folder = ServiceKeys.FolderOf(options, name);
        client.DeclareRight($"write:{folder}*");

        // By default, a web server listens only on loopback. An address from the options is the operator's decision.
        var path = $"{folder}{client.Runtime.NewGuid():N}";
        if (given.Length == 0 && endpoints.Any(static endpoint => endpoint.IsLoopback))
        {
            path = ServiceKeys.OnlyOn(path, client.Runtime.MachineName);
        }

        // If a node hangs, a renewal must reach another node before the session is over.
        var key = new InstanceKey(client.WithTimeout(options.SessionTime), path, options.SessionTime);
        running = RunAsync(key, ServiceKeys.ValueOf(endpoints), stop.Token);
        return Task.CompletedTask;
    }

    /// <summary>The host calls this method before it stops the web server.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await stop.CancelAsync().ConfigureAwait(false);
        if (await Interlocked.Exchange(ref running, Task.FromResult(false)).ConfigureAwait(false))
        {
            await Task.Delay(options.DrainTime, Clock, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => stop.Cancel();

    /// <summary>Returns whether callers may know this instance.</summary>
    private async Task<bool> RunAsync(InstanceKey key, string value, CancellationToken cancellation)
    {
        var wasRegistered = false;
        string? lastError = null;
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                wasRegistered |= await UpdateAsync(key, value, cancellation).ConfigureAwait(false);
                lastError = null;
                using var wake = CancellationTokenSource.CreateLinkedTokenSource(cancellation, key.LostToken);
                await Task.Delay(options.CheckInterval, Clock, wake.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception) when (!cancellation.IsCancellationRequested)
            {
                var error = (exception as KevaException)?.Code ?? exception.Message;
                LogCannotRegister(error == lastError ? LogLevel.Debug : LogLevel.Warning, name, exception.Message);
                lastError = error;
                await Task.Delay(ErrorPause, Clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception)
            {
                // The application stops.
            }
        }

        await key.RemoveAsync().ConfigureAwait(false);
        return wasRegistered;
    }

    private async Task<bool> UpdateAsync(InstanceKey key, string value, CancellationToken cancellation)
    {
        if (!await IsHealthyAsync(cancellation).ConfigureAwait(false))
        {
            if (await key.RemoveAsync().ConfigureAwait(false))
            {
                LogUnhealthy(name);
            }

            return false;
        }

        if (await key.EnsureAsync(value, cancellation).ConfigureAwait(false))
        {
            LogRegistered(name, value);
        }

        return true;
    }

    private async Task<bool> IsHealthyAsync(CancellationToken cancellation)
    {
        if (services.GetService<HealthCheckService>() is not { } checks)
        {
            return true;
        }

        using var timeout = new CancellationTokenSource(options.SessionTime, Clock);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            var checking = checks.CheckHealthAsync(static check => !check.Tags.Contains(KevaCheckTag), deadline.Token);
            return (await checking.WaitAsync(deadline.Token).ConfigureAwait(false)).Status != HealthStatus.Unhealthy;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    [LoggerMessage(90, LogLevel.Information, "This instance is registered as '{Service}' at {Endpoints}.")]
    private partial void LogRegistered(string service, string endpoints);

    [LoggerMessage(91, LogLevel.Warning, "This instance is unhealthy, so it is no longer registered as '{Service}'.")]
    private partial void LogUnhealthy(string service);

    [LoggerMessage(EventId = 92, Message = "This instance cannot register as '{Service}', and keeps trying: {Reason}")]
    private partial void LogCannotRegister(LogLevel level, string service, string reason);

    [LoggerMessage(96, LogLevel.Warning, "The web server has no address, as in a test, so this instance does not register as '{Service}'.")]
    private partial void LogNoAddress(string service);
}
