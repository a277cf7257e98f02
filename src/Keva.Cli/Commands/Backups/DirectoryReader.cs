using System.Globalization;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary>Reads a backup directory for a command: shows the progress, and warns of files that cannot be used.</summary>
internal sealed class DirectoryReader(IBackupDisk disk, ProgressLine progress, CancellationToken cancellation) : IDisposable
{
    private readonly HashSet<string> warned = new(StringComparer.Ordinal);
    private long bytesRead;
    private IReadOnlyList<ClusterFiles> clusters = [];

    public IBackupDisk Disk => disk;

    /// <exception cref="IOException">The path is no directory.</exception>
    public static DirectoryReader Open(string path, CancellationToken cancellation)
    {
        if (!Directory.Exists(path))
        {
            throw new IOException(File.Exists(path) || path == "-"
                ? $"{BackupFile.NameOf(path)} is no directory. Name the directory with the backups and their changes"
                : $"there is no directory {path}");
        }

        return new DirectoryReader(new BackupDisk(path), new ProgressLine(), cancellation);
    }

    /// <summary>Runs a command that needs no node, and turns its failures into messages.</summary>
    /// <param name="command">If the command takes a moment: the user's command without it.</param>
    public static Task<int> RunAsync(
        string path, Func<DirectoryReader, CancellationToken, Task<int>> run, CancellationToken cancellation, string? command = null)
    {
        return ReportFailuresAsync(OpenAndRunAsync, cancellation, command);

        async Task<int> OpenAndRunAsync(CancellationToken stop)
        {
            using var directory = Open(path, stop);
            return await run(directory, stop);
        }
    }

    /// <summary>Runs a command that only reads files, and turns its failures into messages.</summary>
    /// <param name="command">If the command takes a moment: the user's command without it.</param>
    public static async Task<int> ReportFailuresAsync(
        Func<CancellationToken, Task<int>> run, CancellationToken cancellation, string? command = null)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            return await run(stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            Terminal.Error("stopped; nothing was changed");
            return ExitCode.Failure;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(Terminal.OneLine(exception.Message));
            MomentOptions.PrintAlternatives(exception, command);
            return ExitCode.Failure;
        }
    }

    /// <exception cref="IOException">The files cannot be read.</exception>
    public async Task<BackupCatalog> ReadCatalogAsync()
    {
        try
        {
            var catalog = await BackupCatalog.ReadAsync(Disk, cancellation);
            Warn(catalog.Unreadable);
            clusters = catalog.Clusters;
            return catalog;
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException($"{exception.Message} Only the node's user and root may read backups", exception);
        }
    }

    /// <param name="id">Null to choose the only cluster that has keys.</param>
    public async Task<ClusterFiles> ChooseClusterAsync(string? id) => ClusterChoice.Choose(Disk, await ReadCatalogAsync(), id);

    /// <summary>Writes a backup of the moment. If the backup that it starts from is damaged, tries the others.</summary>
    /// <param name="restart">Empties the target. Returns false if that is impossible.</param>
    /// <param name="destination">Only the keys that it needs are written. Null for all keys.</param>
    public async Task<(BackupSummary Built, RestorePoint Point)> BuildAsync(
        ClusterFiles cluster, RestoreTarget moment, Stream target, Func<bool> restart, RestoreDestination? destination = null)
    {
        while (true)
        {
            var point = Find(cluster, moment, destination);
            Warn(point.Warnings);
            using var builder = new BackupBuilder(Disk, point, progress.Print) { Prefix = destination?.NeededPrefix };
            try
            {
                var description = await builder.BuildAsync(target, cancellation);
                return (new BackupSummary(description, builder.Keys, builder.Bytes), point);
            }
            catch (BackupException damage) when (restart())
            {
                // Another backup must lead to the same state, and not silently to an older one.
                Warn([damage.Message]);
                cluster = cluster.Without(point.Backup);
                moment = moment.Time is null || point.IsMarked ? new RestoreTarget(point.Moment.Revision) : moment;
            }
            finally
            {
                progress.Clear();
            }
        }
    }

    public void OnFrame(int bytes)
    {
        cancellation.ThrowIfCancellationRequested();
        bytesRead += bytes;
        progress.Print(() => string.Create(CultureInfo.InvariantCulture, $"searching the changes: {SizeText.Short(bytesRead)}"));
    }

    public void Warn(IEnumerable<string> problems)
    {
        progress.Clear();
        foreach (var problem in problems)
        {
            var isNew = warned.Add(problem);
            if (isNew)
            {
                Terminal.Error($"warning: {Terminal.OneLine(problem)}");
            }
        }
    }

    /// <summary>Makes room for other output.</summary>
    public void ClearProgress() => progress.Clear();

    public void Dispose() => progress.Dispose();

    private RestorePoint Find(ClusterFiles cluster, RestoreTarget moment, RestoreDestination? destination)
    {
        try
        {
            return new MomentFinder(Disk, cluster, OnFrame) { UndoneKeys = destination?.UndoneKeys }.Find(moment);
        }
        catch (UnrestorableException)
        {
            // A restored cluster has a new id, and its past is in the files of the former one.
            Warn(clusters.Where(other => other.Id != cluster.Id && other.Backups.Any(backup => moment.Includes(backup.Moment)))
                .Select(other => $"the directory also has the files of another cluster. To try them, write --cluster {other.Id}"));
            throw;
        }
    }
}
