using System.Buffers;
using System.Globalization;
using Keva.Api;
using Keva.Node.Backups.Copies;
using Keva.Node.Base;
using Keva.Node.Contracts.Messages;
using Keva.Node.Gateway;
using Keva.Node.Http.Answers;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Services.Operations;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Placement;

/// <summary><c>GET /v1/backup/files</c>: the backups and changes of this node, or of the member that <c>node</c> names.</summary>
/// <param name="findFiles">Returns null if the node has no backup directory.</param>
internal sealed class BackupFilesEndpoint(Func<IBackupFiles?> findFiles, BackupFileRelay relay)
{
    private const string Path = "/v1/backup/files";
    private const string Member = "node";

    // Each request holds a chunk in memory, and may wait for a directory that hangs.
    private const int MaxRequests = 8;

    // A member that hangs must not use up the requests for this node's own files.
    private const int MaxRelayedRequests = 32;

    // No file system has longer names.
    private const int MaxFileNameLength = 255;

    private int requests;
    private int relayedRequests;

    public IEnumerable<HttpRoute> Routes =>
    [
        new(Path, RouteAccess.Backups, ("GET", exchange => HandleAsync(exchange, "from", from => new ListBackupFiles(from)))),
        new(Path + "/{name}", RouteAccess.Backups, ("GET", HandleReadAsync)),
    ];

    private static async Task<KevaFailure?> ListAsync(HttpExchange exchange, IBackupFiles files, ListBackupFiles request)
    {
        var list = await files.ListAsync(request.From, CancellationToken.None);
        exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
        await exchange.SendJsonAsync(list, ApiJson.Default.BackupFilesModel);
        return null;
    }

    private static async Task<KevaFailure?> ReadAsync(HttpExchange exchange, IBackupFiles files, ReadBackupFile request)
    {
        // After an exception, the directory's thread may still write into the buffer. So the buffer does not return to the pool then.
        var buffer = ArrayPool<byte>.Shared.Rent(BackupFiles.MaxChunkBytes);
        var chunk = buffer.AsMemory(0, BackupFiles.MaxChunkBytes);
        var count = await files.ReadAsync(request.Name, request.Offset, chunk, CancellationToken.None);
        if (count is { } bytes)
        {
            exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
            await exchange.SendAsync(StatusCodes.Status200OK, KevaHeaders.OctetStream, chunk[..bytes]);
        }

        ArrayPool<byte>.Shared.Return(buffer);
        return count is null ? BackupFileRefusals.NoFile : null;
    }

    private ValueTask<KevaFailure?> HandleReadAsync(HttpExchange exchange)
    {
        var name = exchange.Target.Path[(Path.Length + 1)..].ToString();
        if (name.Length > MaxFileNameLength)
        {
            return new(BackupFileRefusals.NoFile);
        }

        return HandleAsync(exchange, "offset", offset => new ReadBackupFile(name, offset));
    }

    /// <param name="position">The parameter that says where the answer begins. Without it, the number is 0.</param>
    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange, string position, Func<long, BackupFileRequest> createRequest)
    {
        if (!UrlParameters.TryParse(exchange.Target.Query, [position, Member], out var parameters, out var mistake))
        {
            return mistake;
        }

        if (!long.TryParse(parameters.Last(position) ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return new KevaFailure(KevaError.BadRequest, $"'{position}' must be a number from 0 on.");
        }

        var member = parameters.Last(Member);
        if (member is null || relay.IsSelf(member))
        {
            return await ServeAsync(exchange, createRequest(number));
        }

        if (NodeName.Validate(member) is not null)
        {
            return new KevaFailure(KevaError.BadRequest, $"'{Member}' must be {NodeName.Rule}.");
        }

        return await RelayAsync(exchange, member, createRequest(number));
    }

    private async Task<KevaFailure?> ServeAsync(HttpExchange exchange, BackupFileRequest request)
    {
        try
        {
            var running = Interlocked.Increment(ref requests);
            if (running > MaxRequests)
            {
                return BackupFileRefusals.TooMany;
            }

            if (findFiles() is not { } files)
            {
                return BackupFileRefusals.NoDirectory;
            }

            return request is ReadBackupFile read
                ? await ReadAsync(exchange, files, read)
                : await ListAsync(exchange, files, (ListBackupFiles)request);
        }
        catch (IOException exception) when (!exchange.HasResponseStarted)
        {
            return BackupFileRefusals.Unreadable(exception);
        }
        finally
        {
            Interlocked.Decrement(ref requests);
        }
    }

    private async Task<KevaFailure?> RelayAsync(HttpExchange exchange, string member, BackupFileRequest request)
    {
        try
        {
            var running = Interlocked.Increment(ref relayedRequests);
            if (running > MaxRelayedRequests)
            {
                return BackupFileRefusals.TooMany;
            }

            var answer = await relay.AskAsync(member, request);
            if (answer.Error is not null)
            {
                return answer.Error;
            }

            var type = request is ReadBackupFile ? KevaHeaders.OctetStream : KevaHeaders.Json;
            exchange.ResponseHeaders.CacheControl = KevaHeaders.NoStore;
            await exchange.SendAsync(StatusCodes.Status200OK, type, answer.Content);
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref relayedRequests);
        }
    }
}
