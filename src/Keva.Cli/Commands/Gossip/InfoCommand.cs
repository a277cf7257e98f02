using System.CommandLine;
using System.Text;
using System.Text.Json;
using Keva.Cli.Connection;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva info</c>: shows the state of a node's gossip.</summary>
internal static class InfoCommand
{
    private const string Description = """
        Shows the state of a node's gossip. This includes its Lamport clocks, its tags, and how many members it knows.

        Example:
          keva info
          keva info -format json
        """;

    public static Command Create()
    {
        var node = new NodeOptions { IsAboutOneNode = true, AcceptsAnyDevNode = true };
        var command = new Command("info", Description);
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            // Read the sections without their types, so that the command also prints the fields of a newer node.
            var info = await connection.GetAsync("/v1/info", CliJson.Default.InfoSections, cancellation);
            output.Print(info, CliJson.Default.InfoSections, TextOf(info));
            return ExitCode.Ok;
        }));
        return command;
    }

    /// <summary>Prints the sections in the format of <c>serf info</c>.</summary>
    internal static string TextOf(IReadOnlyDictionary<string, SortedDictionary<string, JsonElement>> info)
    {
        var text = new StringBuilder();
        foreach (var (section, values) in info.OrderBy(section => section.Key, StringComparer.Ordinal))
        {
            text.Append(section).Append(":\n");
            foreach (var (name, value) in values.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            {
                text.Append('\t').Append(name).Append(" = ").Append(ValueOf(value)).Append('\n');
            }
        }

        return text.ToString().TrimEnd('\n');
    }

    private static string ValueOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => value.ToString(),
    };
}
