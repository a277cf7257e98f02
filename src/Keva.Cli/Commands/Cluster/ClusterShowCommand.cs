using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Spectre.Console;

namespace Keva.Cli.Commands.Cluster;

/// <summary>
/// <c>keva cluster show</c>: lists the members in the same format as <c>cluster show</c> of Petabridge.Cmd, the command-line tool for
/// Akka.NET.
/// </summary>
internal static class ClusterShowCommand
{
    private const string Description = """
        Lists the members, as one node sees them. If the cluster has no leader, the command still works, and reports that there is no
        leader. If the output is piped, each line has these fields: address | [roles] | status | reachability | version | status in
        Akka.Cluster

        Example:
          keva cluster show
          keva cluster show --address http://127.0.0.1:3801 --format json
        """;

    public static Command Create()
    {
        var node = new NodeOptions();
        var command = new Command("show", Description);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var cluster = await new ClusterClient(connection).GetAsync(cancellation);
            output.Print(OutputOf(cluster), CliJson.Default.ClusterOutput, () => TextOf(cluster), () => TableOf(cluster));
            if (cluster.Leader is null)
            {
                Terminal.Error(NoLeaderWarning(cluster));
            }

            return ExitCode.Ok;
        }));
        return command;
    }

    /// <summary>
    /// This warning goes to the standard error and not into the list of members, so that scripts can still parse the list.
    /// </summary>
    public static string NoLeaderWarning(ClusterModel cluster) =>
        $"no leader is known; this is what {cluster.Node ?? "the node"} knows by itself";

    internal static string TextOf(ClusterModel cluster) =>
        string.Join('\n', cluster.Members.Select(LineOf).Append(CountOf(cluster)));

    private static string LineOf(ClusterMemberModel member)
    {
        var line = $"{member.KevaAddress} | [{member.Role}] | {member.Status} | {ReachabilityOf(member)}";
        return member.Version is null ? line : string.Join(" | ", new[] { line, member.Version, member.Akka }.OfType<string>());
    }

    /// <summary>Uses the word of Petabridge.Cmd, the command-line tool for Akka.NET. Empty if the member is reachable.</summary>
    private static string ReachabilityOf(ClusterMemberModel member) => member.Status == "failed" ? "unreachable" : "";

    private static string CountOf(ClusterModel cluster) =>
        string.Create(CultureInfo.InvariantCulture, $"Count: {cluster.Members.Count} nodes");

    private static ClusterOutput OutputOf(ClusterModel cluster) => new(
        Cluster: cluster.Cluster,
        SeenBy: cluster.Node,
        Leader: cluster.Leader,
        Count: cluster.Members.Count,
        Members: cluster.Members.Select(member => new MemberOutput(
            Name: member.Name,
            Id: member.Id,
            KevaAddress: member.KevaAddress,
            HttpAddress: member.HttpAddress,
            Roles: [member.Role],
            Status: member.Status,
            Reachability: ReachabilityOf(member),
            Version: member.Version,
            Akka: member.Akka)));

    private static Rows TableOf(ClusterModel cluster)
    {
        var table = TerminalTable.Create("member", "role", "status", "nodes reach it at", "users reach it at", "version", "Akka.Cluster");

        // On a narrow terminal, only the addresses and the version wrap.
        table.Columns[3].NoWrap = table.Columns[4].NoWrap = table.Columns[5].NoWrap = false;
        foreach (var member in cluster.Members)
        {
            table.AddRow(
                new Text(member.Name),
                TerminalTable.Role(member.Role),
                TerminalTable.Status(member.Status),
                new Text(member.KevaAddress),
                new Text(member.HttpAddress),
                new Text(member.Version ?? ""),
                new Text(member.Akka ?? ""));
        }

        return new Rows(table, new Text(CountOf(cluster)));
    }
}
