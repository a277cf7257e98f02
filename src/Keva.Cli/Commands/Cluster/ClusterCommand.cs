using System.CommandLine;
using Keva.Cli.Commands.Repairs;

namespace Keva.Cli.Commands.Cluster;

/// <summary><c>keva cluster</c>: shows and changes the members of a cluster.</summary>
internal static class ClusterCommand
{
    public static Command Create()
    {
        var command = new Command("cluster", "Shows the members of a cluster and their health, and adds or removes members.");
        command.Subcommands.Add(ClusterShowCommand.Create());
        command.Subcommands.Add(ClusterStatusCommand.Create());
        command.Subcommands.Add(ClusterTailCommand.Create());
        command.Subcommands.Add(ClusterJoinCommand.Create());
        foreach (var change in ClusterMemberCommands.Create())
        {
            command.Subcommands.Add(change);
        }

        command.Subcommands.Add(ClusterStepDownCommand.Create());
        command.Subcommands.Add(ClusterAwaitStopCommand.Create());
        command.Subcommands.Add(ClusterUpgradeCommand.Create());
        command.Subcommands.Add(RepairCommand.Create());
        command.Subcommands.Add(ClusterRecoverCommand.Create());
        return command;
    }
}
