using System.Globalization;
using Keva.Api;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Keva.Cli.Commands.Usage;

/// <summary>Formats one view of <c>keva top</c>. It has few rows, so that it fits into a terminal. JSON has all of them.</summary>
internal sealed class TopText(TopOutput top)
{
    private const int MaxRows = 8;
    private const int MaxExtraRows = 4;
    private const int MaxNameLength = 40;

    // The view shows a limit whose use reaches ShownPercent, and marks a limit whose use reaches WarnedPercent.
    private const int ShownPercent = 50;
    private const int WarnedPercent = 80;

    private UsageModel Usage => top.Usage;

    public string ToText()
    {
        var notes = string.Join('\n', Notes().Select(note => note.Text));
        var tables = Tables().Select(rows => Gossip.Columns.Align(rows));
        return string.Join("\n\n", tables.Prepend(notes).Where(part => part != ""));
    }

    public IRenderable ToTable() => new Rows([.. Notes().Select(note => new Text(note.Text, note.Style)), .. Tables().Select(TableOf)]);

    private static IRenderable TableOf(string[][] rows)
    {
        var grid = new Grid();
        foreach (var (index, heading) in rows[0].Index())
        {
            var isNumber = index > 0 && heading != "caller" && rows.Skip(1).All(row => IsNumberOrDash(row[index]));
            grid.AddColumn(new GridColumn { NoWrap = true, Alignment = isNumber ? Justify.Right : Justify.Left });
        }

        grid.AddEmptyRow();
        foreach (var row in rows)
        {
            grid.AddRow([.. row.Select(cell => new Text(cell, row == rows[0] ? TerminalTable.Bold : Style.Plain).Ellipsis())]);
        }

        return grid;
    }

    private static bool IsNumberOrDash(string cell) => cell == "-" || (cell.Length > 0 && char.IsAsciiDigit(cell[0]));

    /// <summary>Clients choose these names, so a name must neither steer the terminal nor push the other columns away.</summary>
    private static string Name(string text) => PrintableText.Sanitize(
        text.Length > MaxNameLength ? string.Concat(TextTruncation.Truncate(text, MaxNameLength - 1), "…") : text);

    private static string CallerOf(string? token, string? address) => token is null ? $"({address ?? "no owner"})" : Name(token);

    private static string Number(long number) => number.ToString("#,0", CultureInfo.InvariantCulture);

    private static string Percent(long part, long whole) => string.Create(CultureInfo.InvariantCulture, $"{100 * part / whole} %");

    /// <summary>Keeps the headings and <paramref name="max"/> rows. A last row counts the rest, if that saves space.</summary>
    private static string[][] Cut(string[][] rows, int max)
    {
        var more = rows.Length - 1 - max;
        if (more <= 1)
        {
            return rows;
        }

        string[] lastRow = [$"({Number(more)} more)", .. rows[0].Skip(1).Select(_ => "-")];
        return [.. rows.Take(1 + max), lastRow];
    }

    private IEnumerable<(string Text, Style Style)> Notes()
    {
        foreach (var limit in Usage.Limits.Where(limit => limit.Percent >= ShownPercent))
        {
            yield return (
                PrintableText.Sanitize(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{limit.Node}: {limit.Percent} % of the {limit.Limit.Replace('_', ' ')}; "
                    + $"{limit.LargestPercent} % held by {limit.Largest}")),
                limit.Percent >= WarnedPercent ? TerminalTable.Warning : Style.Plain);
        }

        if (Usage.Missing.Count > 0)
        {
            yield return ($"not counted: the clients of {Names(Usage.Missing)} (no answer)", TerminalTable.Warning);
        }

        if (top.Data.Missing.Count > 0)
        {
            yield return ($"not counted: the keys of {Names(top.Data.Missing)} (no answer)", TerminalTable.Warning);
        }

        static string Names(IEnumerable<string> names) => NameList.Join(names.Select(Name));
    }

    /// <summary>Each table begins with its headings. Tables without rows are left out.</summary>
    private IEnumerable<string[][]> Tables() =>
        new[] { Cut(CallerRows(), MaxRows), FolderRows(), Cut(QuotaRows(), MaxRows), Cut(HotKeyRows(), MaxExtraRows), SlowRows() }
            .Where(rows => rows.Length > 1);

    private string[][] CallerRows() =>
    [
        ["token", "req/s", "bytes/s", "refused/s", "refused", "conns", "watches", "records"],
        .. Usage.Callers.Select(caller => new[]
        {
            CallerOf(caller.Token, caller.Address), Number(caller.RequestsPerSecond), SizeText.Short(caller.BytesPerSecond),
            Number(caller.RefusalsPerSecond), Number(caller.Refusals), Number(caller.Connections), Number(caller.Watches),
            Number(caller.IdempotencyRecords),
        }),
    ];

    private string[][] FolderRows()
    {
        var shown = top.Data.Folders.Take(MaxRows).ToList();
        var rest = new FolderModel(
            "(other keys)", top.Data.Keys - shown.Sum(one => one.Keys), top.Data.Bytes - shown.Sum(one => one.Bytes));
        if (shown.Count == 0)
        {
            shown.Add(rest with { Prefix = $"{top.Prefix}*" });
        }
        else if (rest.Keys > 0)
        {
            shown.Add(rest);
        }

        var rows = shown.Select(one => new[] { Name(one.Prefix), Number(one.Keys), SizeText.Short(one.Bytes) });
        return [["folder", "keys", "size"], .. rows];
    }

    private string[][] QuotaRows() =>
    [
        ["quota", "used", "of", "full", "fullest node"],
        .. Usage.Quotas.OrderByDescending(quota => (double)quota.UsedBytes / quota.MaxBytes).Select(quota => new[]
        {
            Name(quota.Prefix), SizeText.Short(quota.UsedBytes), SizeText.Short(quota.MaxBytes),
            Percent(quota.UsedBytes, Math.Max(1, quota.MaxBytes)), Name(quota.Node),
        }),
    ];

    private string[][] HotKeyRows() =>
    [
        ["hot key", "req/s"],
        .. Usage.HotKeys.Select(hot => new[] { Name(hot.Key ?? $"{hot.Folder}(hidden)"), Number(hot.RequestsPerSecond) }),
    ];

    private string[][] SlowRows() =>
    [
        ["last slow requests", "folder", "caller", "ms", "status", "at (UTC)"],
        .. Usage.SlowRequests.Take(MaxExtraRows).Select(slow => new[]
        {
            Name($"{slow.Method} {slow.Route}"), slow.Folder is "" ? "-" : Name(slow.Folder), CallerOf(slow.Token, slow.Address),
            Number(slow.Milliseconds), Number(slow.Status), slow.At.UtcDateTime.ToString("MM-dd HH:mm:ss", CultureInfo.InvariantCulture),
        }),
    ];
}
