using Keva.Cli.Commands.Shell;
using Keva.Node.Copies;
using Keva.Node.Recovery.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary>What a restore reads: a backup file, the standard input, or a moment in a backup directory.</summary>
/// <param name="path">The file, <c>-</c>, or the directory.</param>
/// <param name="until">Null unless the path is a directory.</param>
/// <param name="clusterId">Null to choose the only cluster in the directory that has keys.</param>
internal sealed class BackupInput(string path, RestoreTarget? until = null, string? clusterId = null)
{
    // The options that choose exactly the same state again; empty until a moment was chosen.
    private string choice = "";

    /// <summary>The user's command without its moment; null if another command restores the backup.</summary>
    public string? Command { get; init; }

    /// <summary>The arguments that give a later command the same state.</summary>
    public string Arguments => ShellWords.Quote(path) + choice;

    /// <summary>The command that does exactly the same again.</summary>
    public string Repetition => Command is null ? "the same command again" : Command + choice;

    /// <exception cref="IOException">The input cannot be read, or lacks the moment.</exception>
    public async Task<OpenBackup> OpenAsync(RestoreDestination destination, bool isReadTwice, CancellationToken cancellation)
    {
        var file = until is not null ? await BuildAsync(until, destination, cancellation)
            : isReadTwice ? await BackupFile.OpenSeekableAsync(path, cancellation)
            : BackupFile.Open(path);
        var name = until is null ? BackupFile.NameOf(path) : $"that moment in {path}";
        var reader = new BackupReader(file, name);
        return new OpenBackup(file, name, reader, await reader.BeginAsync(cancellation));
    }

    private async Task<Stream> BuildAsync(RestoreTarget moment, RestoreDestination destination, CancellationToken cancellation)
    {
        using var directory = new DirectoryReader(path, cancellation);
        var own = await destination.FindClusterIdsAsync(cancellation);
        var cluster = ClusterChoice.Choose(directory.Disk, await directory.ReadCatalogAsync(), clusterId, own, moment);
        var file = BackupFile.CreateTemporary();
        try
        {
            // A node that gets the whole backup may need its other keys, too.
            var prefix = destination.Group is null ? destination.Keys.Bytes : [];
            var (built, point) = await directory.BuildAsync(cluster, moment, file, Restart, prefix);
            choice = MomentOptions.Choosing(point.Name, cluster.Id);
            Terminal.Line(FormattableString.Invariant(
                $"chose revision {built.Description.Revision} at {built.TimeText}, of the cluster {cluster.Id}"));
            file.Position = 0;
            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }

        bool Restart()
        {
            file.SetLength(0);
            return true;
        }
    }
}
