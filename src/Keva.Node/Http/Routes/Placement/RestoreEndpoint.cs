using System.Diagnostics.CodeAnalysis;
using System.Text;
using Keva.Api;
using Keva.Journal;
using Keva.Node.Backups.Files;
using Keva.Node.Gateway;
using Keva.Node.Http.Requests;
using Keva.Node.Http.Server;
using Keva.Node.Placement.Replicas;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Restores;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;

namespace Keva.Node.Http.Routes.Placement;

/// <summary>
/// <c>PUT /v1/restore/cache/</c>: restores one space from the backup in the body. With <c>dry-run=true</c>, the node reads only the
/// description of the backup, and says whether it would refuse. The body is streamed to the disk, and the store's limit bounds it.
/// <c>PUT /v1/restore</c> fills an empty cluster. With <c>prepare=true</c>, the node reads only the description, and founds the groups.
/// With <c>missing=true</c>, both routes only add the keys that the cluster lacks.
/// </summary>
internal sealed class RestoreEndpoint(SpaceRecovery recovery, SpreadRestore spread, MissingKeysRestorer missing)
{
    private static readonly string[] Parameters = ["dry-run", "force", "missing"];
    private static readonly string[] SpreadParameters = ["prepare", "force", "missing"];

    private static readonly KevaFailure AlreadyInProgress =
        new(KevaError.Busy, "This node is already restoring a backup; try again later.");

    private HttpRoute? route;
    private int isInProgress;

    public IEnumerable<HttpRoute> Routes => [new("/v1/restore", RouteAccess.Admins, ("PUT", HandleSpreadAsync)), Route];

    private HttpRoute Route => route ??= new HttpRoute("/v1/restore/{prefix}", RouteAccess.Operators, ("PUT", HandleAsync));

    private static KevaFailure? ValidateFlags(string[] names, Func<string, string?> valueOf) =>
        names.FirstOrDefault(name => valueOf(name) is not (null or "true" or "false")) is { } wrong
            ? new KevaFailure(KevaError.BadRequest, $"The query parameter '{wrong}' is true or false.")
            : null;

    private async ValueTask<KevaFailure?> HandleAsync(HttpExchange exchange)
    {
        if (TryRead(exchange, out var request, out var failure))
        {
            if (request.OnlyMissing && !request.IsDryRun)
            {
                return await AddMissingAsync(exchange, Encoding.UTF8.GetString(request.Prefix));
            }

            failure = await RestoreExclusiveAsync(exchange, (backup, description) => request.IsDryRun
                ? recovery.ValidateRestoreAsync(request.Prefix, description, request.Force)
                : recovery.RestoreAsync(request.Prefix, backup, description, request.Force, exchange.Aborted));
        }

        return await AnswerAsync(exchange, failure);
    }

    private async ValueTask<KevaFailure?> HandleSpreadAsync(HttpExchange exchange)
    {
        if (UrlParameters.TryParse(exchange.Target.Query, SpreadParameters, out var given, out var failure))
        {
            var onlyPrepares = given.Last("prepare") == "true";
            var force = given.Last("force") == "true";
            if (given.Last("missing") == "true" && ValidateFlags(SpreadParameters, given.Last) is null)
            {
                return await AddMissingAsync(exchange, group: null);
            }

            failure = ValidateFlags(SpreadParameters, given.Last)
                ?? await RestoreExclusiveAsync(exchange, (backup, description) => onlyPrepares
                ? spread.PrepareAsync(description, force)
                : spread.RestoreAsync(backup, description, force, exchange.Aborted));
        }

        return await AnswerAsync(exchange, failure);
    }

    private async ValueTask<KevaFailure?> AddMissingAsync(HttpExchange exchange, string? group)
    {
        MissingKeysModel? counts = null;
        var failure = await RestoreExclusiveAsync(exchange, async (backup, _) =>
        {
            (counts, var problem) = await missing.RestoreAsync(group, backup, exchange.Token?.Name, exchange.Aborted);
            return problem;
        });
        BodyReader.LeaveUnread(exchange);
        await (failure is null ? exchange.SendJsonAsync(counts!, ApiJson.Default.MissingKeysModel) : ValueTask.CompletedTask);
        return failure;
    }

    private static async ValueTask<KevaFailure?> AnswerAsync(HttpExchange exchange, KevaFailure? failure)
    {
        BodyReader.LeaveUnread(exchange);
        await (failure is null ? exchange.SendStatusAsync(StatusCodes.Status204NoContent) : ValueTask.CompletedTask);
        return failure;
    }

    private bool TryRead(HttpExchange exchange, [NotNullWhen(true)] out Request? request, out KevaFailure? failure)
    {
        request = null;
        if (!UrlParameters.TryParse(exchange.Target.Query, Parameters, out var given, out failure)
            || !KeyDecoder.TryDecode(Route.ParameterIn(exchange.Target.Path), SpaceOperations.MaxPrefixBytes, out var prefix, out failure))
        {
            return false;
        }

        failure = ValidateFlags(Parameters, given.Last) ?? GroupRights.CheckMayChange(exchange, prefix);
        request = new Request(prefix, given.Last("dry-run") == "true", given.Last("force") == "true", given.Last("missing") == "true");
        return failure is null;
    }

    // One restore at a time bounds the memory, and keeps two restores from counting on the same free capacity.
    private async Task<KevaFailure?> RestoreExclusiveAsync(
        HttpExchange exchange, Func<BackupReader, BackupDescription, Task<KevaFailure?>> run)
    {
        if (Interlocked.Exchange(ref isInProgress, 1) == 1)
        {
            return AlreadyInProgress;
        }

        try
        {
            exchange.AllowSlowBody();
            await using var body = exchange.RequestBody.AsStream(leaveOpen: true);
            using var backup = new BackupReader(body, "the body");
            return await run(backup, await backup.BeginAsync(exchange.Aborted));
        }
        catch (StorageException exception)
        {
            return new KevaFailure(exception.Problem.IsTransient ? KevaError.DiskFull : KevaError.NotReady, exception.Message);
        }
        catch (IOException exception) when (exception is not ConnectionResetException)
        {
            return new KevaFailure(KevaError.BadRequest, exception.Message);
        }
        finally
        {
            Volatile.Write(ref isInProgress, 0);
        }
    }

    private sealed record Request(byte[] Prefix, bool IsDryRun, bool Force, bool OnlyMissing);
}
