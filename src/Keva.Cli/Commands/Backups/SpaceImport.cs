using System.Globalization;
using Keva.Cli.Commands.ImportExport;
using Keva.Client;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// Writes the keys of one space from a backup into a space that serves, as a client would. The keys get new revisions. The import checks
/// the backup and the space first, and changes nothing if either check fails. It never overwrites a key, so it is safe to run again.
/// </summary>
/// <param name="connection">The cluster.</param>
/// <param name="name">What to call the backup in errors.</param>
/// <param name="prefix">The prefix of the space.</param>
internal sealed class SpaceImport(NodeConnection connection, string name, string prefix)
{
    /// <summary>How long a restore waits for nodes that do not answer.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly ImportReport report = new(isDryRun: false);
    private bool hasStarted;

    public async Task<int> RunAsync(Stream file, CancellationToken cancellation)
    {
        using var run = new ImportRun(connection.ForCluster(Timeout), isCreateOnly: true) { Refused = report.RecordRefusal };
        try
        {
            file.Position = 0;
            var description = await CheckAsync(file, cancellation);
            file.Position = 0;
            hasStarted = true;
            var expired = await WriteAsync(file, run, cancellation);
            Terminal.Line(string.Create(
                CultureInfo.InvariantCulture,
                $"{prefix} has {run.Written + run.Existing} keys as they were at revision {description.Revision}, "
                + $"on {description.Time:yyyy-MM-dd HH:mm:ss} UTC{(expired > 0 ? $"; {expired} have expired since" : "")}"));
            return report.HasRefused ? ExitCode.Failure : ExitCode.Ok;
        }
        catch (KevaException exception)
        {
            return await AbortAsync(run, RequestFailure.Explain(exception, connection.Node), RequestFailure.ExitCodeOf(exception));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return await AbortAsync(run, "stopped", ExitCode.Failure);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return await AbortAsync(run, exception.Message, ExitCode.Failure);
        }
    }

    /// <summary>Reads the whole backup before the first key is written, and compares the backup with the keys in the space.</summary>
    /// <exception cref="IOException">The backup or the space cannot be used.</exception>
    private async Task<BackupDescription> CheckAsync(Stream file, CancellationToken cancellation)
    {
        using var reader = new BackupReader(file, name);
        using var progress = new ProgressLine();
        var description = await reader.BeginAsync(cancellation);
        var space = await SpaceRestoreCheck.OpenAsync(connection.Keys, prefix, cancellation);
        var latest = 0L;
        await foreach (var (entry, revision, _) in new BackupKeys(reader, prefix, TimeProvider.System).ReadAsync(cancellation))
        {
            latest = Math.Max(latest, revision);
            await space.CompareAsync(entry, cancellation);
            progress.Print(() => $"checking: {BackupFile.ProgressOf(reader, file)}");
        }

        if (latest == 0)
        {
            throw new IOException($"{name} has no keys that begin with '{prefix}', so nothing was restored");
        }

        space.CompareEnd();
        progress.Dispose();
        if (space.Revision < latest)
        {
            Terminal.Error(
                "this cluster has lower revisions than the backup, so it was not made from a backup or by 'keva cluster recover'. "
                + "Restart all clients that still hold revisions of the old cluster");
        }

        return description;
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

    private async Task<int> AbortAsync(ImportRun run, string problem, int exitCode)
    {
        Terminal.Error(problem);
        if (hasStarted)
        {
            await run.AbortAsync();
            Terminal.Error("a part of the keys may be restored. Run the same command again: it restores the rest");
        }

        return exitCode;
    }
}
