using System.IO.Pipelines;
using Keva.Journal.Checkpoints;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Transfer;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>
/// <c>GET /v1/backup</c>: sends the data as it was at one revision (see <see cref="BackupSource"/>). Records that are valid only in this
/// cluster, such as sessions, are left out. The data is in the format of <see cref="BackupFormat"/>. Like snapshots for followers, the
/// backup is read from the checkpoint. So no request waits for the backup, and only one chunk at a time is in memory.
/// </summary>
/// <param name="open">Opens a snapshot of the store. If its argument is true, it leaves out the spaces that do not serve.</param>
/// <param name="service">Gives the cluster's name and id, and this node's name.</param>
/// <param name="clock">Gives the time of day, and measures how long the work takes.</param>
/// <param name="logger">Logs how each backup ended.</param>
internal sealed class BackupEndpoint(
    Func<bool, CancellationToken, Task<BackupOpening>> open, BackupSlot slot, IKeyStore service, TimeProvider clock, ILogger logger)
{
    public const string Path = "/v1/backup";

    private static readonly KevaFailure AlreadyInProgress = new(
        KevaError.Busy, "This node is already sending a backup. Ask another node, or wait until that backup has ended.");

    public HttpRoute Route => new(Path, RouteAccess.Backups, ("GET", HandleAsync));

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return null;
        }

        if (!slot.TryBeginRequested())
        {
            return AlreadyInProgress;
        }

        try
        {
            var opening = await open(exchange.Target.Query is "skip-unavailable=true", exchange.Aborted);
            if (opening.Snapshot is not { } snapshot)
            {
                return opening.Failure;
            }

            using (snapshot)
            {
                await SendAsync(exchange, snapshot, opening);
            }
        }
        finally
        {
            slot.EndRequested();
        }

        return null;
    }

    private async Task SendAsync(HttpExchange exchange, ICheckpointSnapshot snapshot, BackupOpening opening)
    {
        var revision = snapshot.Metadata.Revision;
        exchange.SetRevision(revision);
        var body = exchange.StartStream(KevaHeaders.OctetStream, isEndless: false);
        var description = opening.Describe(service.View, clock.GetUtcNow());
        try
        {
            var records = await BackupTransfer.RunAsync(
                snapshot, description, (bytes, timeLeft) => SendAsync(exchange, body, bytes, timeLeft), clock, exchange.Aborted);
            BackupLog.Given(logger, revision, records);
        }
        catch (BackupException unreadable)
        {
            BackupLog.NotRead(logger, revision, unreadable.Message);
            exchange.Abort();
        }
        catch (TimeoutException)
        {
            BackupLog.ClientTooSlow(logger);
        }
    }

    /// <exception cref="TimeoutException">The client was too slow, and the node has closed the connection.</exception>
    private async Task SendAsync(HttpExchange exchange, PipeWriter body, ReadOnlyMemory<byte> bytes, TimeSpan timeLeft)
    {
        var sending = exchange.WriteChunkAsync(body, bytes).AsTask();
        try
        {
            await sending.WaitAsync(timeLeft, clock);
        }
        catch (TimeoutException)
        {
            exchange.Abort();

            // Wait for the pending send to end, because the BackupWriter must not reuse its buffer before then.
            await sending.ContinueWith(static _ => { }, TaskScheduler.Default);
            throw;
        }
    }
}
