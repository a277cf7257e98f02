using Spectre.Console;

namespace Keva.Cli.Printing;

/// <summary>
/// The style of tables on a terminal. Tables use few colours, and each colour means the same in every table. No information is conveyed by
/// colour alone. The colours come from the terminal's 16-colour palette, so that text is legible on both light and dark backgrounds.
/// </summary>
internal static class TerminalTable
{
    public static readonly Style Good = new(Color.Green);
    public static readonly Style Bad = new(Color.Red, decoration: Decoration.Bold);
    public static readonly Style Warning = new(Color.Olive);
    public static readonly Style Dim = new(decoration: Decoration.Dim);
    public static readonly Style Bold = new(decoration: Decoration.Bold);

    public static Table Create(params string[] headings)
    {
        var table = new Table { Border = TableBorder.Simple };
        foreach (var heading in headings)
        {
            table.AddColumn(new TableColumn(new Text(heading, Bold)) { Padding = new Padding(0, 0, 2, 0), NoWrap = true });
        }

        return table;
    }

    /// <summary>Creates a grid in which each row has a label and its text. The text may span several lines.</summary>
    public static Grid LabelGrid()
    {
        var grid = new Grid { Expand = false };
        grid.AddColumn(new GridColumn { NoWrap = true, Padding = new Padding(0, 0, 2, 0) });
        grid.AddColumn(new GridColumn { Padding = new Padding(0, 0, 0, 0) });
        return grid;
    }

    public static Text Role(string role) => new(role, role == "leader" ? Bold : Style.Plain);

    public static Text Status(string status) => new(status, status switch
    {
        "up" => Good,
        "failed" or "quarantined" => Bad,
        "joining" or "leaving" => Warning,
        _ => Style.Plain,
    });
}
