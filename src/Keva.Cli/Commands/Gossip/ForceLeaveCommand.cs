using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva force-leave</c>: changes the status of a failed member to <c>left</c>.</summary>
internal static class ForceLeaveCommand
{
    private const string Description = """
        Changes a member's status in the gossip from 'failed' to 'left'. With -prune, all nodes forget the member. If the member is in fact
        still alive, it rejoins the gossip. The command does not change Raft's voters: for that, use 'keva cluster remove'. Exits with 4 if
        there is no such member.

        Example:
          keva force-leave host3
          keva force-leave -prune host3
        """;

    public static Command Create()
    {
        var node = new NodeOptions();
        var name = new Argument<string>("name") { Description = "the member" };
        var prune = GossipOption.Create<bool>("prune", "make all nodes forget the member");
        var command = new Command("force-leave", Description) { name, prune };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var who = parsed.GetValue(name)!;
            var body = KevaJson.Write(new ForceLeaveRequest(who, parsed.GetValue(prune)), ApiJson.Default.ForceLeaveRequest);
            await connection.SendAsync(HttpMethod.Post, "/v1/members/force-leave", cancellation, body);

            // Like the serf CLI, this command prints no text when it succeeds.
            if (output.IsJson)
            {
                output.PrintDone("left", "", who);
            }

            return ExitCode.Ok;
        }));
        return command;
    }
}
