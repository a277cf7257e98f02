using System.Globalization;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Keva.Node.Contracts;
using Keva.Node.Hosting;
using Keva.Node.Recovery.Offline;
using Keva.Node.Recovery.Restores;
using Keva.Raft;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore --working-directory</c>: makes the first node of a new cluster.</summary>
internal sealed class NewNodeRestore(BackupInput input, string directory, string identity, string[] without)
    : RestoreDestination(RestoreForm.NewNode)
{
    public override async Task<string> WriteAsync(OpenBackup backup, CancellationToken cancellation)
    {
        var node = new RestoredNode(identity, new NodeId(RandomId.Next()), new ClusterId(RandomId.Next()), TimeProvider.System.GetUtcNow());
        var restore = new ClusterRestore(backup.Reader, backup.Description, node) { Without = without };
        using (var progress = new ProgressLine())
        {
            await restore.RunAsync(directory, () => progress.Print(() => BackupFile.ProgressOf(backup.Reader, backup.File)), cancellation);
        }

        foreach (var prefix in restore.WaitingSpaces)
        {
            var source = backup.Description.MissingSpaces.Contains(prefix, StringComparer.Ordinal) ? "ANOTHER-BACKUP" : input.Arguments;
            Terminal.Error(
                $"the space '{Terminal.OneLine(prefix)}' has no keys yet, and will refuse all requests. When the nodes have joined, "
                + $"run: keva restore {source} --space {Terminal.OneLine(ShellWords.Quote(prefix))}");
        }

        var place = $"--node-identity {identity} --working-directory {ShellWords.Quote(directory)}";
        var report = string.Create(
            CultureInfo.InvariantCulture,
            $"""
            '{identity}' has {CountText.Of(restore.Keys, "key")} {backup.AsTheyWere}. New revisions will be higher than {restore.Revision}.
            Start it with its keva.toml or with its addresses:
                keva start --config-file FILE {place}
                keva start {place} --keva-address HOST:PORT --user-address HOST:PORT
            Then start the others with empty directories and --join.
            """);
        var commands = SpreadAdvice.CommandsFor(backup.Description).ToArray();
        if (commands.Length == 0)
        {
            return report;
        }

        return $"""
            {report}
            The keys were spread, and are now all on this node. When the nodes have joined, spread them as before:
                {string.Join($"{Environment.NewLine}    ", commands)}
            If one node cannot hold all keys, start an empty cluster instead, and use 'keva restore FILE --spread'.
            """;
    }
}
