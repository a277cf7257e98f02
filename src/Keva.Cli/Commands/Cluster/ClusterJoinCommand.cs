using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Cluster;

/// <summary><c>keva cluster join</c>: makes a node gossip with another one.</summary>
internal static class ClusterJoinCommand
{
    private const string Description = """
        Makes the node at --address contact another node by gossip. Use this if a node was started with a wrong address in --join, and
        so has not found its cluster. The command cannot merge two existing clusters.

        Example:
          keva cluster join 127.0.0.1:3701
        """;

    // The node needs at most a minute to resolve names and to try addresses that do not answer.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(75);

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true };
        var address = new Argument<string>("address") { Description = "the --keva-address of the other node, as host:port" };
        var command = new Command("join", Description) { address };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed,
            async (connection, output) =>
            {
                var where = MemberNames.HostAndPortOf(parsed.GetValue(address)!);
                var body = KevaJson.Write(new JoinRequest(where), ApiJson.Default.JoinRequest);
                var joined = await connection.PostAsync("/v1/cluster/join", body, ApiJson.Default.JoinModel, cancellation);
                output.Print(
                    new JoinOutput(where, joined.Contacted),
                    CliJson.Default.JoinOutput,
                    string.Create(CultureInfo.InvariantCulture, $"Successfully joined cluster by contacting {joined.Contacted} nodes."));
                return ExitCode.Ok;
            },
            Timeout));
        return command;
    }
}
