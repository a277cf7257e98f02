using System.Globalization;
using Keva.Cli.Commands.ImportExport;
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
    public async Task<int> RunAsync(Stream file, CancellationToken cancellation)
    {
        file.Position = 0;
        var description = await CheckAsync(file, cancellation);
        return await new BackupImport(connection, name, prefix).RunAsync(file, Summarize, cancellation);

        string Summarize(ImportRun run) => string.Create(
            CultureInfo.InvariantCulture,
            $"{prefix} has {run.Written + run.Existing} keys as they were at revision {description.Revision}, "
            + $"on {description.Time:yyyy-MM-dd HH:mm:ss} UTC");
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
}
