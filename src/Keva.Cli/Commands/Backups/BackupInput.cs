using System.Globalization;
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
    // The options that choose the same state again; empty until a moment was chosen.
    private string choice = "";

    /// <summary>The arguments that give a later command the same state. They have a revision instead of a time.</summary>
    public string Arguments => $"{ShellWords.Quote(path)} {choice}".TrimEnd();

    /// <summary>The advice after an interruption.</summary>
    public string Repetition => choice.Length == 0 ? "Run the same command again" : $"Run the same command again, but with {choice}";

    /// <exception cref="IOException">The input cannot be read, or lacks the moment.</exception>
    public async Task<OpenBackup> OpenAsync(RestoreDestination destination, bool isReadTwice, CancellationToken cancellation)
    {
        // A node that gets the whole backup may need its other keys, too.
        var file = until is not null ? await BuildAsync(until, destination.Group is null ? destination.Keys.Bytes : [], cancellation)
            : isReadTwice ? await BackupFile.OpenSeekableAsync(path, cancellation)
            : BackupFile.Open(path);
        var name = until is null ? BackupFile.NameOf(path) : $"that moment in {path}";
        var reader = new BackupReader(file, name);
        return new OpenBackup(file, name, reader, await reader.BeginAsync(cancellation));
    }

    private async Task<Stream> BuildAsync(RestoreTarget moment, byte[] prefix, CancellationToken cancellation)
    {
        using var directory = new DirectoryReader(path, cancellation);
        var cluster = await directory.ChooseClusterAsync(clusterId);
        var file = BackupFile.CreateTemporary();
        try
        {
            var built = await directory.BuildAsync(cluster, moment, file, Restart, prefix);
            var revision = built.Description.Revision.ToString(CultureInfo.InvariantCulture);
            choice = $"--until {revision} --cluster {ShellWords.Quote(cluster.Id)}";
            Terminal.Line($"chose revision {revision} at {built.TimeText}, of the cluster {cluster.Id}");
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
