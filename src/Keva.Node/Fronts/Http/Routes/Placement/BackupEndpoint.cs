using System.IO.Pipelines;
using Keva.Journal.Checkpoints;
using Keva.Node.Access;
using Keva.Node.Gateway;
using Keva.Node.Gateway.Http;
using Keva.Node.Placement.Backups;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Fronts.Http.Routes.Placement;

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
    Func<bool, CancellationToken, Task<BackupOpening>> open, IKeyValueService service, TimeProvider clock, ILogger logger)
{
    public const string Path = "/v1/backup";

    private static readonly KevaFailure AlreadyInProgress = new(
        KevaError.Busy, "This node is already sending a backup. Ask another node, or wait until that backup has ended.");

    private int isInProgress;

    public HttpRoute Route => new(Path, RouteAccess.Admins, ("GET", HandleAsync));

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (exchange.IsHead)
        {
            await exchange.SendStatusAsync(StatusCodes.Status200OK);
            return null;
        }

        // Allow only one backup at a time, because two would put twice the load on the node.
        if (Interlocked.Exchange(ref isInProgress, 1) == 1)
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
            Volatile.Write(ref isInProgress, 0);
        }

        return null;
    }

    private async Task SendAsync(HttpExchange exchange, ICheckpointSnapshot snapshot, BackupOpening opening)
    {
        var revision = snapshot.Metadata.Revision;
        exchange.SetRevision(revision);
        var body = exchange.StartStream(KevaHeaders.OctetStream, isEndless: false);
        var throttle = new BackupThrottle();
        using var writer = new BackupWriter();
        await SendAsync(exchange, body, writer.Begin(opening.Describe(service.View, clock.GetUtcNow())), throttle);
        for (var (number, isLast) = (0L, false); !isLast; number++)
        {
            var begin = clock.GetTimestamp();
            var reading = await ReadAsync(snapshot, number).WaitAsync(exchange.Aborted);
            if (reading.Chunk is not { } chunk)
            {
                BackupLog.NotRead(logger, revision, reading.Problem!.Message);
                exchange.Abort();
                return;
            }

            isLast = chunk.IsLast;
            var bytes = writer.Add(chunk.Records);
            var rest = throttle.DelayAfter(clock.GetElapsedTime(begin));
            if (!await SendAsync(exchange, body, bytes, throttle))
            {
                return;
            }

            if (rest > TimeSpan.Zero && !isLast)
            {
                await Task.Delay(rest, clock, exchange.Aborted);
            }
        }

        if (await SendAsync(exchange, body, writer.End(), throttle))
        {
            BackupLog.Given(logger, revision, writer.Count);
        }
    }

    private static Task<ChunkReading> ReadAsync(ICheckpointSnapshot snapshot, long number)
    {
        var reading = new TaskCompletionSource<ChunkReading>(TaskCreationOptions.RunContinuationsAsynchronously);
        snapshot.Read(number, reading.SetResult);
        return reading.Task;
    }

    /// <summary>Returns false if the client was too slow and the node has closed the connection.</summary>
    private async Task<bool> SendAsync(HttpExchange exchange, PipeWriter body, ReadOnlyMemory<byte> bytes, BackupThrottle throttle)
    {
        var begin = clock.GetTimestamp();
        var sending = exchange.WriteChunkAsync(body, bytes).AsTask();
        try
        {
            await sending.WaitAsync(throttle.TimeLeft, clock);
        }
        catch (TimeoutException)
        {
            BackupLog.ClientTooSlow(logger);
            exchange.Abort();

            // Wait for the pending send to end, because the BackupWriter must not reuse its buffer before then.
            await sending.ContinueWith(static _ => { }, TaskScheduler.Default);
            return false;
        }

        throttle.OnSent(bytes.Length, clock.GetElapsedTime(begin));
        return true;
    }
}
