using System.Globalization;
using Keva.Cli.Commands.Spaces;
using Keva.Client.Requests;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore --spread</c>: checks the whole backup, and sends it to a node, which fills the cluster.</summary>
/// <param name="connection">The cluster.</param>
/// <param name="input">The backup.</param>
/// <param name="force">Whether to accept a backup that lacks spaces or parts.</param>
internal sealed class RestoreIntoCluster(NodeConnection connection, BackupInput input, bool force)
{
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromHours(12);

    // The node may have to found the parts, and to wait for their first elections.
    private static readonly TimeSpan PrepareTimeout = TimeSpan.FromMinutes(5);

    private bool hasStarted;

    private string Route => $"/v1/restore?force={(force ? "true" : "false")}";

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            await connection.CheckAsync(stop.Token);
            await using var file = await input.OpenSeekableAsync(stop.Token);
            await RestoreAsync(file, stop.Token);
            return ExitCode.Ok;
        }
        catch (Exception exception) when (RequestFailure.OfUpload(exception, connection.Node, stop.Token) is var (problem, exitCode))
        {
            return Fail(problem, exitCode);
        }
    }

    private async Task RestoreAsync(Stream file, CancellationToken cancellation)
    {
        using var reader = new BackupReader(file, input.Name);
        var description = await reader.BeginAsync(cancellation);
        var beginning = new byte[reader.Length];
        using (var progress = new ProgressLine())
        {
            while (await reader.ReadAsync(cancellation) is not null)
            {
                progress.Print(() => $"checking: {BackupFile.ProgressOf(reader, file)}");
            }
        }

        // A node that refuses in the middle of an upload closes the connection, and its reason gets lost. So prepare first.
        file.Position = 0;
        await file.ReadExactlyAsync(beginning, cancellation);
        var prepare = new NodeRequest("restore", HttpMethod.Put, Route + "&prepare=true") { Body = beginning, Wait = PrepareTimeout };
        await Progress.ShowAsync("preparing the cluster", () => connection.Requester.AskAsync(prepare, cancellation).AsTask());

        hasStarted = true;
        file.Position = 0;
        var upload = new NodeRequest("restore", HttpMethod.Put, Route) { Upload = () => new StreamContent(file), Wait = UploadTimeout };
        await Progress.ShowAsync("sending the backup", () => connection.Requester.AskAsync(upload, cancellation).AsTask());
        await new SpaceClient(connection).AwaitCatchUpAsync(_ => true, cancellation);
        new BackupSummary(description, reader.Keys, reader.Length).WarnOfMissingSpaces($"{description.Node} could not read them");
        Terminal.Line(string.Create(
            CultureInfo.InvariantCulture,
            $"restored {reader.Keys} keys as they were at revision {description.Revision}, on {description.Time:yyyy-MM-dd HH:mm:ss} UTC"));
    }

    private int Fail(string problem, int exitCode)
    {
        Terminal.Error(problem);
        if (hasStarted)
        {
            Terminal.Error($"the cluster may still wait for its keys, and refuse all requests for keys. {input.Repetition}");
        }

        return exitCode;
    }
}
