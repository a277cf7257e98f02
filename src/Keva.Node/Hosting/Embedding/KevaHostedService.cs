using Keva.Node.Contracts.Messages;
using Microsoft.Extensions.Hosting;

namespace Keva.Node.Hosting.Embedding;

/// <summary>Starts and stops a node together with its host.</summary>
internal sealed class KevaHostedService(KevaNode node, IHostApplicationLifetime lifetime) : IHostedLifecycleService
{
    /// <summary>
    /// The exit code of the process if the other nodes of the Akka cluster have declared this node's actors dead. By the convention of
    /// sysexits.h, 75 means "try again".
    /// </summary>
    private const int DownedExitCode = 75;

    // If the node runs in an application's actor system, it must start before the application's own actors, which may use the store. The
    // host calls this method before it starts any service, regardless of the order in which the services were added.
    public Task StartingAsync(CancellationToken cancellationToken) =>
        node.IsInApplication ? StartNodeAsync(cancellationToken) : Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) =>
        node.IsInApplication ? Task.CompletedTask : StartNodeAsync(cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => node.StopAsync(cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task StartNodeAsync(CancellationToken cancellationToken)
    {
        await node.StartAsync(cancellationToken);
        _ = StopHostWithNodeAsync();
    }

    private async Task StopHostWithNodeAsync()
    {
        if (await node.Ended is { } cause)
        {
            if (cause is ActorsGivenUpException)
            {
                Environment.ExitCode = DownedExitCode;
            }

            lifetime.StopApplication();
        }
    }
}
