using Keva.Cli.Commands.Backups.Fetching;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary>What a restore reads: a backup file, the standard input, or a moment in a backup directory or on the nodes.</summary>
/// <param name="path">The file, <c>-</c>, or the directory. Null for the files on the nodes.</param>
/// <param name="until">Null for a file and for the standard input.</param>
/// <param name="clusterId">Null to choose the only cluster in the directory that has keys.</param>
internal sealed class BackupInput(string? path, RestoreTarget? until = null, string? clusterId = null)
{
    // The options that choose exactly the same state again; empty until a moment was chosen.
    private string choice = "";

    /// <summary>The user's command without its moment; null if another command restores the backup.</summary>
    public string? Command { get; init; }

    /// <summary>Like <see cref="Command"/>, but without <c>--yes</c>: the user has not agreed to another state.</summary>
    public string? Suggestion { get; init; }

    /// <summary>The arguments that give a later command the same state.</summary>
    public string Arguments => path is null ? choice.TrimStart() : ShellWords.Quote(path) + choice;

    /// <summary>The command that does exactly the same again.</summary>
    public string Repetition => Command is null ? "the same command again" : Command + choice;

    /// <param name="connection">Null if the destination is no running cluster.</param>
    /// <exception cref="IOException">The input cannot be read, or lacks the moment.</exception>
    public async Task<OpenBackup> OpenAsync(
        RestoreDestination destination, NodeConnection? connection, bool isReadTwice, CancellationToken cancellation)
    {
        if (until is not null)
        {
            var built = await BuildAsync(until, destination, connection, cancellation);
            return await BeginAsync(built, $"that moment in {path ?? "the nodes' backups"}", cancellation);
        }

        var file = isReadTwice ? await BackupFile.OpenSeekableAsync(path!, cancellation) : BackupFile.Open(path!);
        return await BeginAsync(file, BackupFile.NameOf(path!), cancellation);
    }

    private static async Task<OpenBackup> BeginAsync(Stream file, string name, CancellationToken cancellation)
    {
        var reader = new BackupReader(file, name);
        return new OpenBackup(file, name, reader, await reader.BeginAsync(cancellation));
    }

    private async Task<Stream> BuildAsync(
        RestoreTarget moment, RestoreDestination destination, NodeConnection? connection, CancellationToken cancellation)
    {
        var file = BackupFile.CreateTemporary();
        try
        {
            var (built, point) = path is null
                ? await ClusterMoment.BuildAsync(connection!, moment, clusterId, file, destination, cancellation)
                : await BuildFromDirectoryAsync(moment, destination, file, cancellation);
            choice = MomentOptions.Choosing(point.Name, point.Cluster.Id);
            Terminal.Line(FormattableString.Invariant(
                $"chose revision {built.Description.Revision} at {built.TimeText}, of the cluster {point.Cluster.Id}"));
            file.Position = 0;
            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    private async Task<(BackupSummary Built, RestorePoint Point)> BuildFromDirectoryAsync(
        RestoreTarget moment, RestoreDestination destination, Stream file, CancellationToken cancellation)
    {
        var own = await destination.FindClusterIdsAsync(cancellation);
        using var directory = DirectoryReader.Open(path!, cancellation);
        var cluster = ClusterChoice.Choose(directory.Disk, await directory.ReadCatalogAsync(), clusterId, own, moment);
        return await directory.BuildAsync(cluster, moment, file, Restart, destination);

        bool Restart()
        {
            file.SetLength(0);
            return true;
        }
    }
}
