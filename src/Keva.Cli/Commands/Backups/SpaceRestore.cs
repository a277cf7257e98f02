using System.Globalization;
using Keva.Cli.Commands.Spaces;
using Keva.Client;
using Keva.Client.Operations;
using Keva.Client.Requests;
using Keva.Node.Copies;
using Keva.Node.Placement.Backups;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// Restores one space from a backup into a running cluster. The command checks the whole backup, and then sends it to a node, which
/// replaces the space. If the node will not replace a space that serves, the command tries a <see cref="SpaceImport"/>. That happens with a
/// node of an older release, with a token that may only write, and with a space that has keys.
/// </summary>
/// <param name="connection">The cluster.</param>
/// <param name="input">The backup.</param>
/// <param name="prefix">The prefix of the space.</param>
/// <param name="force">Whether to give up a surviving replica that may be newer than the backup.</param>
internal sealed class SpaceRestore(NodeConnection connection, BackupInput input, string prefix, bool force)
{
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromHours(12);

    private bool hasStarted;

    /// <summary>Whether the command also waits until the space has all replicas that it can get.</summary>
    public bool AwaitsReplicas { get; init; } = true;

    private string Name => input.Name;

    private bool IsPart => BackupSpace.IsPartName(prefix);

    private string Route => $"/v1/restore/{RequestText.Escape(prefix)}?force={(force ? "true" : "false")}";

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            await connection.CheckAsync(stop.Token);
            var space = await SpaceCommand.FindAsync(connection, prefix, stop.Token);
            await using var file = await input.OpenSeekableAsync(stop.Token);
            return await RestoreAsync(file, space, stop.Token);
        }
        catch (Exception exception) when (RequestFailure.OfUpload(exception, connection.Node, stop.Token) is var (problem, exitCode))
        {
            return Fail(problem, exitCode);
        }
    }

    private async Task<int> RestoreAsync(Stream file, KevaSpace? space, CancellationToken cancellation)
    {
        using var reader = new BackupReader(file, Name);
        var description = await reader.BeginAsync(cancellation);
        var descriptionBytes = (int)reader.Length;
        var listed = description.Spaces?.FirstOrDefault(one => one.Prefix == prefix);
        if (IsPart && space is null)
        {
            return Fail($"the cluster has no part '{prefix}', so nothing was restored: see keva space list", ExitCode.NotFound);
        }

        if (space is { IsEnding: true } || (space is null && listed is null))
        {
            return Fail(
                $"there is no space '{prefix}', so nothing was restored. Create the space first: keva space create {prefix}",
                ExitCode.NotFound);
        }

        var (keys, expired) = await CountAsync(reader, file, cancellation);
        if (!IsPart && keys + expired == 0 && listed is not { IsMissing: false })
        {
            return Fail($"{Name} has no keys that begin with '{prefix}', so nothing was restored", ExitCode.Failure);
        }

        try
        {
            await PreflightAsync(file, descriptionBytes, cancellation);
        }
        catch (KevaException refusal) when (!IsPart && !refusal.IsTransient && space is { Health.HasQuorum: true })
        {
            return await new SpaceImport(connection, Name, prefix).RunAsync(file, cancellation);
        }

        foreach (var part in description.MissingParts)
        {
            Terminal.Error($"{Name} lacks the spread keys of '{part}'. If keys have moved since, '{prefix}' may lack some of its keys");
        }

        hasStarted = true;
        await UploadAsync(file, cancellation);
        var spaces = new SpaceClient(connection);
        var serving = AwaitsReplicas ? spaces.AwaitServiceAsync(prefix, cancellation) : spaces.AwaitKeysAsync(prefix, cancellation);
        if (await serving is not { } restored)
        {
            return Fail($"somebody has deleted the space '{prefix}' meanwhile", ExitCode.NotFound);
        }

        Terminal.Line(string.Create(
            CultureInfo.InvariantCulture,
            $"{prefix} has {(IsPart ? restored.Keys : keys)} keys as they were at revision {description.Revision}, "
            + $"on {description.Time:yyyy-MM-dd HH:mm:ss} UTC{(expired > 0 ? $"; {expired} have expired since" : "")}"));
        return ExitCode.Ok;
    }

    /// <summary>Reads the rest of the backup, so that a damaged backup changes nothing.</summary>
    private async Task<(long Keys, long Expired)> CountAsync(BackupReader reader, Stream file, CancellationToken cancellation)
    {
        using var progress = new ProgressLine();
        var all = 0L;
        var expired = 0L;
        await foreach (var key in new BackupKeys(reader, prefix, TimeProvider.System).ReadAsync(cancellation))
        {
            all = all + 1;
            expired = expired + (key.HasExpired ? 1 : 0);
            progress.Print(() => $"checking: {BackupFile.ProgressOf(reader, file)}");
        }

        return (all - expired, expired);
    }

    /// <summary>A node that refuses in the middle of an upload closes the connection, and its reason gets lost. So ask first.</summary>
    private async Task PreflightAsync(Stream file, int descriptionBytes, CancellationToken cancellation)
    {
        var beginning = new byte[descriptionBytes];
        file.Position = 0;
        await file.ReadExactlyAsync(beginning, cancellation);
        var request = new NodeRequest("restore", HttpMethod.Put, Route + "&dry-run=true") { Body = beginning };
        await connection.Requester.AskAsync(request, cancellation);
    }

    private async Task UploadAsync(Stream file, CancellationToken cancellation)
    {
        file.Position = 0;
        var request = new NodeRequest("restore", HttpMethod.Put, Route) { Upload = () => new StreamContent(file), Wait = UploadTimeout };
        await Progress.ShowAsync("sending the backup", () => connection.Requester.AskAsync(request, cancellation).AsTask());
    }

    private int Fail(string problem, int exitCode)
    {
        Terminal.Error(problem);
        if (hasStarted)
        {
            Terminal.Error($"the space may still wait for its keys, and refuse all requests. {input.Repetition}");
        }

        return exitCode;
    }
}
