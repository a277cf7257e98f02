using System.CommandLine;
using Keva.Cli.Commands.Copies;
using Keva.Cli.Files;
using Keva.Node.Hosting;
using Keva.Node.Offline;
using Keva.Node.Remoting;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// <c>keva cluster recover</c>: turns one surviving node into a new cluster after a majority of the voters is permanently lost.
/// </summary>
internal static class ClusterRecoverCommand
{
    private const string Description = """
        Makes a new cluster from one surviving node, if most voters are lost for good. Stop the surviving node first. The new cluster
        starts with the data from that node's disk. Without --yes, the command changes nothing: it only shows which data the node has,
        and what may be lost. If several nodes survive, run it without --yes on each, and choose the node whose last log entry has the
        highest term. If the terms are equal, choose the node whose last entry has the highest index. The new cluster has no spaces (see
        'keva space'). Create the spaces again, and restore their keys from backups. If the surviving node has replicas of spaces, the
        command saves their keys in a backup.

        Example:
          keva cluster recover --working-directory ./workdir1
          keva cluster recover --working-directory ./workdir1 --yes
        """;

    public static Command Create()
    {
        var directory = new Option<string>("--working-directory")
        {
            Description = "where the stopped node keeps its data",
            Required = true,
        };
        var yes = new Option<bool>("--yes") { Description = "make the new cluster; without --yes, nothing changes" };
        var format = new OutputFormatOption();
        var command = new Command("recover", Description) { directory, yes };
        format.AddTo(command);
        command.SetAction((parsed, _) => RunAsync(
            parsed.GetRequiredValue(directory), parsed.GetValue(yes), format.Read(parsed)));
        return command;
    }

    private static async Task<int> RunAsync(string directory, bool isConfirmed, CommandOutput output)
    {
        if (string.IsNullOrWhiteSpace(directory))
        {
            Terminal.Error("--working-directory: the path is empty");
            return ExitCode.Usage;
        }

        try
        {
            using var node = await Progress.ShowAsync("reading the node's log and checkpoint", () => StoppedNode.OpenAsync(directory));
            var cluster = isConfirmed ? new ClusterId(RandomIdentity.Draw()) : ClusterId.None;
            string? backup = null;
            if (isConfirmed)
            {
                if (node.Survivor.Spaces.Any(space => space.Replica is { Keys: > 0 }))
                {
                    backup = await Progress.ShowAsync("writing a backup with the keys of its spaces", () => BackUpAsync(node));
                }

                await Progress.ShowAsync("making a cluster of one", () => node.RecoverAsync(cluster, TimeProvider.System.GetUtcNow()));
            }

            var report = new RecoveryReport(node.DirectoryPath, node.Survivor, cluster, backup);
            output.Show(report.ToJson(), report.ToText());
        }
        catch (IOException exception)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }

        if (!isConfirmed)
        {
            Terminal.Error("nothing was changed; to recover the cluster from this node, give the same command with --yes");
            return ExitCode.Usage;
        }

        return ExitCode.Ok;
    }

    /// <summary>
    /// Writes the backup into the node's directory. The directory may contain replicas of spaces (key prefixes with a Raft group of their
    /// own). After the recovery, no command can read these replicas, so the backup preserves their keys.
    /// </summary>
    private static async Task<string> BackUpAsync(StoppedNode node)
    {
        var path = Path.Combine(node.DirectoryPath, $"before-recovery-{node.Survivor.Cluster}.backup");
        using var file = NewFile.Create(path);
        await DirectoryBackup.WriteAsync(node, file.Content, CancellationToken.None);
        file.Complete();
        return path;
    }
}
