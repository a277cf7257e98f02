using System.CommandLine;
using Keva.Cli.Connection;

namespace Keva.Cli.Commands.Repairs;

/// <summary><c>keva cluster repair</c>: the one procedure after nodes have lost their data.</summary>
internal static class RepairCommand
{
    private const string Description = """
        Repairs a cluster whose nodes have lost their data. The command looks at the running nodes, at the directories of stopped nodes, and
        at backups. It shows for each Raft group the best source and what would be lost, and asks before it changes anything. Then it takes
        the steps in the right order, or prints those that you must take.

        Also with --working-directory or --backup, the command asks the node at --address, or at the default address, and every member that
        a survivor knows.

        Every node that neither runs nor is named counts as lost for good. Make sure that those nodes are stopped. Repeat the command until
        it finds nothing to repair, also after an interruption. It exits with 0 only then.

        A backup with another cluster's id fills only groups without a usable replica, unless you add --prefer-backup-of. A node saves each
        replica that a repair replaces in its working directory, as replaced-group-NUMBER.backup.

        Example:
          keva cluster repair
          keva cluster repair --working-directory ./workdir2 --backup nightly.backup
        """;

    /// <summary>A node may have to read all its replicas before it can describe them.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    public static Command Create()
    {
        var directories = new Option<string[]>("--working-directory")
        {
            HelpName = "directory",
            Description = "the directory of a stopped node that has survived; may be repeated",
        };
        var backup = new Option<string[]>("--backup")
        {
            HelpName = "file",
            Description = "the newest backup of the cluster; may be repeated, and each group then takes its newest state",
        };
        var preferred = new Option<string?>("--prefer-backup-of")
        {
            HelpName = "cluster id",
            Description = "let the backup of this cluster replace replicas without a majority, if Keva cannot tell which is newer",
        };
        var yes = new Option<bool>("--yes") { Description = "confirm that the lost nodes are stopped, and repair without asking" };
        var node = new NodeOptions(printsNothing: true) { IsAboutOneNode = true };
        var command = new Command("repair", Description) { directories, backup, preferred, yes };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed, (connection, _) => CreateRun(parsed, connection).RunAsync(parsed.GetValue(yes), cancellation), Timeout));
        return command;

        RepairRun CreateRun(ParseResult parsed, NodeConnection connection) =>
            new(connection, new(parsed.GetValue(directories) ?? [], parsed.GetValue(backup) ?? [], parsed.GetValue(preferred)))
            {
                IsAddressTyped = parsed.GetResult("--address") is not null,
            };
    }
}
