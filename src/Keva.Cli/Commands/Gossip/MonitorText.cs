using System.Text;
using System.Text.Json;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Gossip;

/// <summary>Prints events in the format of <c>serf monitor</c>: a heading, followed by one line for each property.</summary>
internal static class MonitorText
{
    public static string Format(JsonElement gossipEvent)
    {
        var text = new StringBuilder("Event Info:");
        foreach (var property in gossipEvent.EnumerateObject())
        {
            text.Append("\n\t").Append(property.Name).Append(": ").Append(ValueOf(property.Value));
        }

        return text.ToString();
    }

    private static string ValueOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.String ? CommandOutput.LineOf(value, CliJson.Default.JsonElement) : value.GetRawText();
}
