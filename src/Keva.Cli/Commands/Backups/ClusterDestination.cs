using System.Globalization;
using System.Net;
using Keva.Cli.Commands.ImportExport;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client.Requests;

namespace Keva.Cli.Commands.Backups;

/// <summary>A running cluster. It gets either the whole backup, or single keys from this command.</summary>
internal abstract class ClusterDestination(NodeConnection connection, RestoreForm form) : RestoreDestination(form)
{
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromHours(12);

    /// <summary>How long a restore waits for nodes that do not answer.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    protected NodeConnection Connection => connection;

    /// <summary>Fails over to other members.</summary>
    protected Requester Cluster => connection.ForCluster(Timeout);

    protected static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    /// <summary>A node that refuses in the middle of an upload closes the connection, and its reason gets lost. So ask first.</summary>
    protected async Task SendBeginningAsync(OpenBackup backup, string route, TimeSpan wait, CancellationToken cancellation)
    {
        var request = new NodeRequest("restore", HttpMethod.Put, route) { Body = await backup.ReadBeginningAsync(cancellation) };
        await Progress.ShowAsync("preparing the cluster", () => AskAsync(request with { Wait = wait }, cancellation));
    }

    protected Task<NodeAnswer> UploadAsync(OpenBackup backup, string route, CancellationToken cancellation)
    {
        var request = new NodeRequest("restore", HttpMethod.Put, route) { Upload = () => new BackupContent(backup.File) };
        return Progress.ShowAsync("sending the backup", () => AskAsync(request with { Wait = UploadTimeout }, cancellation));
    }

    /// <summary>
    /// Writes keys as a client would. So the cluster may have any layout, and the token needs only the right to write these keys. A key
    /// that lacks its expected revision is skipped, so the writes can be repeated.
    /// </summary>
    /// <param name="stages">A stage begins when all writes of the previous stage are acknowledged.</param>
    /// <exception cref="IOException">The cluster has refused some of the keys.</exception>
    protected async Task<(long Written, long Skipped)> ImportAsync(
        IEnumerable<IAsyncEnumerable<ImportedEntry>> stages, CancellationToken cancellation)
    {
        Unfinished = "only a part of the keys may be restored";
        var report = new ImportReport(isDryRun: false);
        using var run = new ImportRun(Cluster, isConditional: true) { Refused = report.RecordRefusal };
        using var progress = new ProgressLine();
        try
        {
            foreach (var stage in stages)
            {
                await foreach (var entry in stage.WithCancellation(cancellation))
                {
                    await run.AddAsync(entry, cancellation);
                    progress.Print(() => Text($"{run.Written} keys restored"));
                }

                await run.FlushAsync(cancellation);
            }
        }
        finally
        {
            await run.AbortAsync();
        }

        if (report.HasRefused)
        {
            throw new IOException(Text($"the cluster has refused some keys, and has taken {run.Written}"));
        }

        return (run.Written, run.Existing);
    }

    /// <summary>Writes the selected keys that the cluster lacks. They get new revisions.</summary>
    protected Task<(long Written, long Skipped)> ImportMissingAsync(OpenBackup backup, CancellationToken cancellation)
    {
        backup.RequireKeys(Keys);
        return ImportAsync([backup.ReadAsync(Keys, cancellation).Where(key => !key.HasExpired).Select(key => key.Entry)], cancellation);
    }

    private Task<NodeAnswer> AskAsync(NodeRequest request, CancellationToken cancellation) =>
        connection.Requester.AskAsync(request, cancellation).AsTask();

    /// <summary>Unlike <see cref="StreamContent"/>, leaves the file open. A repair sends one file for several groups.</summary>
    private sealed class BackupContent(Stream file) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            file.Position = 0;
            return file.CopyToAsync(stream, cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = file.Length;
            return true;
        }
    }
}
