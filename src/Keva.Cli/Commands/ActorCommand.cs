using System.CommandLine;
using System.Globalization;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands;

/// <summary><c>keva actor hierarchy</c>: shows the actors of a running node.</summary>
internal static class ActorCommand
{
    private const string HierarchyDescription = """
        Prints the tree of a node's actors. Each line has the actor's name and class, and the number of messages that wait in its mailbox,
        if any do. For an embedded node, the tree includes the application's actors.

        Example:
          keva actor hierarchy
        """;

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true, AcceptsAnyDevNode = true };
        var hierarchy = new Command("hierarchy", HierarchyDescription);
        node.AddTo(hierarchy);
        hierarchy.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var tree = await connection.GetAsync("/v1/actors", ApiJson.Default.ActorsModel, cancellation);
            var lines = (tree.Actors ?? []).Select(LineOf);
            var text = string.Join('\n', tree.More ? lines.Append("(the node has more actors)") : lines);
            output.Print(tree, CliJson.Default.ActorsModel, text);
            return ExitCode.Ok;
        }));
        return new Command("actor", "Shows the Akka.NET actors of a node.") { hierarchy };
    }

    private static string LineOf(ActorModel actor)
    {
        var names = actor.Path.Split('/');
        var name = names.Length > 2 ? new string(' ', 2 * (names.Length - 2)) + names[^1] : actor.Path;
        var waiting = actor.Messages > 0 ? string.Create(CultureInfo.InvariantCulture, $", {actor.Messages} waiting") : "";
        return $"{name}  ({actor.Type}{waiting})";
    }
}
