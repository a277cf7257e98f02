using System.Globalization;
using System.Text;
using Keva.Cli.Commands.Shell;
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

    public string Name => until is null ? BackupFile.NameOf(path) : $"that moment in {path}";

    /// <summary>The arguments that give a later command the same state. They have a revision instead of a time.</summary>
    public string Arguments => $"{ShellWords.Quote(path)} {choice}".TrimEnd();

    /// <summary>The advice after an interruption.</summary>
    public string Repetition => choice.Length == 0 ? "Run the same command again" : $"Run the same command again, but with {choice}";

    /// <exception cref="IOException">The input cannot be read, or lacks the moment.</exception>
    public async Task<Stream> OpenAsync(CancellationToken cancellation) =>
        until is null ? BackupFile.Open(path) : await BuildAsync(until, prefix: "", cancellation);

    /// <summary>Opens the input so that it can be read twice.</summary>
    /// <param name="prefix">The caller needs only the keys with this prefix.</param>
    /// <exception cref="IOException">The input cannot be read, or lacks the moment.</exception>
    public Task<Stream> OpenSeekableAsync(CancellationToken cancellation, string prefix = "") =>
        until is null ? BackupFile.OpenSeekableAsync(path, cancellation) : BuildAsync(until, prefix, cancellation);

    private async Task<Stream> BuildAsync(RestoreTarget moment, string prefix, CancellationToken cancellation)
    {
        using var directory = new DirectoryReader(path, cancellation);
        var cluster = await directory.ChooseClusterAsync(clusterId);
        var file = BackupFile.CreateTemporary();
        try
        {
            var built = await directory.BuildAsync(cluster, moment, file, Restart, Encoding.UTF8.GetBytes(prefix));
            var revision = built.Description.Revision.ToString(CultureInfo.InvariantCulture);
            choice = $"--until {revision} --cluster {ShellWords.Quote(cluster.Id)}";
            Terminal.Line($"chose revision {revision} at {built.TimeText}, of the cluster {cluster.Id}");
            built.WarnOfLeftOutPrefixes();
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
