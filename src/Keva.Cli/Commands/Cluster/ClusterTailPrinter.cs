using System.Globalization;
using System.Net.ServerSentEvents;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Spectre.Console;

namespace Keva.Cli.Commands.Cluster;

/// <summary>Prints each event on a line of its own, with colours on a terminal. Also says which node sends the events.</summary>
internal sealed class ClusterTailPrinter(CommandOutput output)
{
    /// <summary>
    /// Says which node sends the events from now on. This notice goes to the standard error, so that the standard output contains only
    /// events.
    /// </summary>
    /// <param name="view">The cluster as the node sees it.</param>
    /// <param name="address">The address of the node.</param>
    /// <param name="before">The name of the node that has sent the events until now; empty for none.</param>
    public void PrintFollowing(ClusterModel view, NodeAddress address, string before)
    {
        var node = view.Node ?? address.Url.ToString();
        var change = before == node ? $"{node} is back" : $"{before} is gone";
        var beginning = before.Length == 0 ? "following" : $"{change}; following";
        Terminal.Error(string.Create(
            CultureInfo.InvariantCulture,
            $"{beginning} {node} at {address.Url}: "
            + $"{(view.Leader is { } leader ? $"{leader} leads" : "nobody leads")} in term {view.Term}"));
    }

    public void Print(SseItem<ClusterEventModel> item, string node)
    {
        var kind = item.EventType;
        var change = item.Data;
        if (output.IsJson)
        {
            var line = new ClusterEventOutput(node, change.Id, change.Time, kind, change.Member, change.Term, change.Sentence);
            Terminal.Line(CommandOutput.LineOf(line, CliJson.Default.ClusterEventOutput));
        }
        else if (output.IsTable)
        {
            var line = TerminalTable.LabelGrid();
            line.AddRow(new Text(LocalTime(change.Time), TerminalTable.Dim), new Text(change.Sentence ?? kind, StyleOf(kind)));
            StyledOutput.Write(line);
        }
        else
        {
            var time = change.Time is { } moment ? EventTimeConverter.TextOf(moment) : "-";
            Terminal.Line($"{time} {change.Sentence ?? kind}");
        }
    }

    private static Style StyleOf(string kind) => kind switch
    {
        "leader_lost" or "member_failed" or "node_not_ready" or "lost" => TerminalTable.Bad,
        "member_suspected" or "member_removed" or "member_left" or "member_demoted" or "term_changed" or "node_stopping" =>
            TerminalTable.Warning,
        "leader_elected" or "member_recovered" or "member_promoted" or "node_ready" => TerminalTable.Good,
        _ => Style.Plain,
    };

    private static string LocalTime(DateTimeOffset? time) =>
        time?.ToLocalTime().ToString("HH:mm:ss.fff", CultureInfo.InvariantCulture) ?? "            ";
}
