using System.Globalization;
using Keva.Cli.Commands.ImportExport;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// Writes the keys with one prefix from a backup, as a client would. So the cluster may have any layout, and the token needs only the
/// right to write these keys. The keys get new revisions. No key is overwritten, so the import can be repeated.
/// </summary>
/// <param name="connection">The cluster.</param>
/// <param name="name">What to call the backup in errors.</param>
/// <param name="prefix">The prefix of the keys.</param>
internal sealed class BackupImport(NodeConnection connection, string name, string prefix)
{
    /// <summary>How long a restore waits for nodes that do not answer.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ImportReport report = new(isDryRun: false);

    /// <param name="file">The backup, which the caller has checked.</param>
    /// <param name="summarize">Returns the line that reports the finished import.</param>
    /// <param name="cancellation">Stops the import.</param>
    public async Task<int> RunAsync(Stream file, Func<ImportRun, string> summarize, CancellationToken cancellation)
    {
        using var run = new ImportRun(connection.ForCluster(Timeout), isConditional: true) { Refused = report.RecordRefusal };
        try
        {
            file.Position = 0;
            var expired = await WriteAsync(file, run, cancellation);
            var note = expired > 0 ? string.Create(CultureInfo.InvariantCulture, $"; {expired} have expired since") : "";
            Terminal.Line(summarize(run) + note);
            return report.HasRefused ? ExitCode.Failure : ExitCode.Ok;
        }
        catch (Exception exception) when (RequestFailure.OfUpload(exception, connection.Node, cancellation) is var (problem, exitCode))
        {
            Terminal.Error(problem);
            await run.AbortAsync();
            Terminal.Error("a part of the keys may be restored. Run the same command again: it restores the rest");
            return exitCode;
        }
    }

    /// <summary>Returns the number of keys that have expired since the backup. They are not restored.</summary>
    private async Task<long> WriteAsync(Stream file, ImportRun run, CancellationToken cancellation)
    {
        using var reader = new BackupReader(file, name);
        using var progress = new ProgressLine();
        await reader.BeginAsync(cancellation);
        var expired = 0L;
        await foreach (var (entry, _, hasExpired) in new BackupKeys(reader, prefix, TimeProvider.System).ReadAsync(cancellation))
        {
            if (entry.Problem is { } problem)
            {
                report.RecordRefusal(entry, problem);
            }
            else if (hasExpired)
            {
                expired++;
            }
            else
            {
                await run.AddAsync(entry, cancellation);
            }

            progress.Print(() => string.Create(CultureInfo.InvariantCulture, $"{run.Written} keys restored"));
        }

        await run.FlushAsync(cancellation);
        return expired;
    }
}
