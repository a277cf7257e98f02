using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client.Json;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva event</c>: sends an event to all nodes.</summary>
internal static class EventCommand
{
    private const string Description = """
        Sends an event to all nodes. Name, payload and about 40 bytes of encoding must fit into 512 bytes.

        Example:
          keva event deploy 1.4.2
          keva event -coalesce=false restart
        """;

    public static Command Create()
    {
        var node = new NodeOptions();
        var name = new Argument<string>("name") { Description = "the name of the event" };
        var payload = new Argument<string>("payload") { Description = "data to send with the event", Arity = ArgumentArity.ZeroOrOne };
        var coalesce = GossipOption.Create<bool>(
            "coalesce", "if several events with this name arrive close together, let nodes skip all but the last");
        coalesce.DefaultValueFactory = _ => true;
        var command = new Command("event", Description) { name, payload, coalesce };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var isCoalesced = parsed.GetValue(coalesce);
            var request = new UserEventRequest(parsed.GetValue(name)!, parsed.GetValue(payload) ?? "", isCoalesced);
            var body = KevaJson.Write(request, ApiJson.Default.UserEventRequest);
            await connection.SendAsync(HttpMethod.Post, "/v1/event", cancellation, body);
            var text = $"Event '{request.Name}' dispatched! Coalescing enabled: {(isCoalesced ? "true" : "false")}";
            output.Print(request, CliJson.Default.UserEventRequest, text);
            return ExitCode.Ok;
        }));
        return command;
    }
}
