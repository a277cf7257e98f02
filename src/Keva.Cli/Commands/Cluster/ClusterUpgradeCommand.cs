using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Store.Commands;

namespace Keva.Cli.Commands.Cluster;

/// <summary><c>keva cluster upgrade</c>: raises the command version.</summary>
internal static class ClusterUpgradeCommand
{
    private const string Description = """
        Enables all features of this release. The command raises the command version, which is the format of the Raft log. Afterwards,
        no node can go back to an older release. All members must be running.

        A new cluster has all features already. 'keva cluster status' says if a cluster needs this command.

        Example:
          keva cluster upgrade
        """;

    public static Command Create()
    {
        var node = new NodeOptions();
        var command = new Command("upgrade", Description);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var upgraded = await connection.AskAsync(HttpMethod.Post, "/v1/cluster/upgrade", ApiJson.Default.UpgradeModel, cancellation);
            var text = string.Create(CultureInfo.InvariantCulture, $"the command version is {upgraded.CommandVersion}");
            output.Print(upgraded, CliJson.Default.UpgradeModel, text);
            if (upgraded.CommandVersion < CommandVersions.Latest)
            {
                Terminal.Error("the node runs an older release, so the cluster lacks features of this one. Upgrade all nodes, and repeat");
                return ExitCode.Failure;
            }

            return ExitCode.Ok;
        }));
        return command;
    }
}
