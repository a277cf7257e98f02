using System.CommandLine;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva monitor</c>: shows the events of the gossip until the command is stopped.</summary>
internal static class MonitorCommand
{
    private const string Description = """
        Shows the events of a node's gossip until the command is stopped. The command shows when a member joins, leaves, fails or
        changes. It also shows the events and queries sent with 'keva event' and 'keva query'. With --format json, each event is an
        object on a line of its own.

        Example:
          keva monitor
          keva monitor -format json
        """;

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true, AcceptsAnyDevNode = true };
        var command = new Command("monitor", Description);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(
            parsed, (connection, output) => WatchAsync(new GossipClient(connection), output, cancellation)));
        return command;
    }

    private static async Task<int> WatchAsync(GossipClient client, CommandOutput output, CancellationToken cancellation)
    {
        await foreach (var gossipEvent in await client.MonitorAsync(cancellation))
        {
            Terminal.Line(output.IsJson ? gossipEvent.GetRawText() : MonitorText.Format(gossipEvent));
        }

        Terminal.Error("the node ended the monitor; it has stopped or failed");
        return ExitCode.Failure;
    }
}
