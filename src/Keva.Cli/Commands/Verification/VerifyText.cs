using System.Globalization;
using Keva.Cli.Commands.Gossip;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Spectre.Console;
using Spectre.Console.Rendering;
using Columns = Keva.Cli.Commands.Gossip.Columns;

namespace Keva.Cli.Commands.Verification;

/// <summary>Formats the report of a run. The output contains the same facts in a pipe and on a terminal.</summary>
internal sealed class VerifyText(VerifyReport report)
{
    private const int MaxFindings = 3;
    private const int MaxFailures = 20;

    private static readonly string[] FailureHeadings = ["failed", "node", "served again", "longest pause", "reason"];

    private readonly VerifyTally tally = report.Tally;
    private readonly RunEvidence evidence = report.Evidence;

    public string ToText() => string.Join(
        "\n\n",
        Sections().Select(part => part.Text).Prepend(Columns.Align([.. SummaryRows().Select(fact => new[] { fact.Label, fact.Text })])));

    public IRenderable ToTable()
    {
        var facts = TerminalTable.LabelGrid();
        foreach (var (label, text, style) in SummaryRows())
        {
            facts.AddRow(new Text(label, TerminalTable.Dim), new Text(text, style));
        }

        return new Rows([new Text(""), facts, .. Sections().Select(part => new Text("\n" + part.Text, part.Style))]);
    }

    private IEnumerable<(string Label, string Text, Style Style)> SummaryRows()
    {
        yield return report.Verdict switch
        {
            RunVerdict.Held when evidence.Skipped.Count > 0 =>
                ("verdict", "everything held for the checked keys, but spaces were left out", TerminalTable.Good),
            RunVerdict.Held => ("verdict", "everything held", TerminalTable.Good),
            RunVerdict.Broken => ("verdict", "A PROMISE WAS BROKEN", TerminalTable.Bad),
            _ => ("verdict", $"NOT CERTAIN: {string.Join("; ", evidence.Doubts.Select(doubt => doubt.Reason))}", TerminalTable.Warning),
        };
        foreach (var (number, doubt) in evidence.Doubts.Where(_ => report.Verdict == RunVerdict.Undecided).Index())
        {
            yield return (number == 0 ? "to do" : "", doubt.Advice, Style.Plain);
        }

        yield return ("writes", Writes(), tally.KeysWithLostWrites > 0 ? TerminalTable.Bad : Style.Plain);
        yield return ("reads", Reads(), evidence.BrokenKeys > 0 ? TerminalTable.Bad : Style.Plain);
        yield return ("watches", Watches(), evidence.WatchContradictions.Count > 0 ? TerminalTable.Bad : Style.Plain);
        yield return ("accounts", Accounts(), evidence.TransferContradiction is null ? Style.Plain : TerminalTable.Bad);
        if (evidence.OrderedWrites is not null)
        {
            yield return ("order", Order(), evidence.OrderContradiction is null ? Style.Plain : TerminalTable.Bad);
        }

        foreach (var (number, line) in Spaces().Index())
        {
            yield return (number == 0 ? "spaces" : "", line, Style.Plain);
        }

        yield return ("pauses", Pauses(), Style.Plain);
        yield return (
            "failures",
            report.Failures.Count switch
            {
                0 => "none was seen, so the run does not show how the cluster handles failures",
                1 => "one node failed once",
                var count => Format($"nodes failed {count} times"),
            },
            Style.Plain);
        yield return (
            "run",
            $"{RunClock.TextOf(report.Duration)}, {CountText.Of(tally.Keys, "key")}, "
            + $"{CountText.Of(tally.Failed, "request")} without an answer or with an error",
            Style.Plain);
    }

    // Nobody can check a write that is overwritten before a read. So even the best result is that no loss was found.
    private string Writes()
    {
        if (tally.KeysWithLostWrites > 0)
        {
            return $"LOST: acknowledged writes of {CountText.Of(tally.KeysWithLostWrites, "key")} are gone";
        }

        if (tally.Writes == 0)
        {
            return "not checked: no write was acknowledged";
        }

        return report.Verdict == RunVerdict.Held
            ? $"no loss found among {CountText.Of(tally.Writes, "acknowledged write")}"
            : $"not certain: {CountText.Of(tally.Writes, "write was", "writes were")} acknowledged";
    }

    private string Reads()
    {
        if (evidence.BrokenKeys > 0)
        {
            var keys = CountText.Of(tally.Keys, "key");
            return Format($"NOT LINEARIZABLE: the answers about {evidence.BrokenKeys} of {keys} contradict each other");
        }

        if (tally.Reads == 0)
        {
            return "not checked: no read was answered";
        }

        return report.Verdict == RunVerdict.Held
            ? $"linearizable: {CountText.Of(tally.Reads, "read")} returned the latest value"
            : $"not certain: {CountText.Of(tally.Reads, "read was", "reads were")} answered";
    }

    private string Watches() => evidence switch
    {
        { WatchContradictions: [var first, ..] } => $"BROKEN: {first}",
        { MatchingLists: 0 } => "not checked: no watch has reached the revision of a list",
        _ => $"no gap and no repeat: {CountText.Of(evidence.MatchingLists, "list was", "lists were")} equal to the watched changes",
    };

    private string Accounts() => evidence switch
    {
        { TransferContradiction: { } contradiction } => $"BROKEN: {contradiction}",
        { Transfers: 0 } => "no transfer was acknowledged, so the run does not show whether transactions are atomic",
        _ => $"the total stayed the same during {CountText.Of(evidence.Transfers, "transfer")}",
    };

    private string Order() => evidence switch
    {
        { OrderContradiction: { } contradiction } => $"BROKEN: {contradiction}",
        { OrderedWrites: 0 } => "not checked: no answer has confirmed Keva-After",
        { OrderedWrites: 1 } => "1 write got a higher revision than its Keva-After",
        _ => Format($"{evidence.OrderedWrites} writes got a higher revision than their Keva-After"),
    };

    private IEnumerable<string> Spaces()
    {
        string[] used = [.. evidence.Groups.Select(group => group.Space).OfType<string>()];
        var skipped = RunScope.LinesOf(evidence.Skipped);
        return used.Length > 0 ? skipped.Prepend($"test keys in {RunEvidence.JoinFirst(used)}") : skipped;
    }

    private string Pauses()
    {
        if (tally.Writes == 0)
        {
            return "not measured: no write was acknowledged";
        }

        if (report.Failures.IsLongestUnfinished)
        {
            return $"no acknowledged write in the last {RunClock.TextOf(report.LongestPause)} of the run"
                + (evidence.Groups.Count > 1 ? ", in at least one Raft group" : "");
        }

        return $"at most {RunClock.TextOf(report.LongestPause)} without an acknowledged write";
    }

    private IEnumerable<(string Text, Style Style)> Sections()
    {
        if (report.Failures.Failures is { Count: > 0 } failures)
        {
            // Show the failures with the longest pauses, ordered by time.
            var shown = failures.OrderByDescending(failure => failure.LongestPause).Take(MaxFailures).OrderBy(failure => failure.Began);
            yield return (
                Columns.Align([FailureHeadings, .. shown.Select(RowOf)])
                + More(report.Failures.Count - MaxFailures, "failures with shorter pauses"),
                Style.Plain);
        }

        foreach (var finding in report.Findings.Take(MaxFindings))
        {
            yield return ($"BROKEN: {finding.Headline}.\n{finding.Sentence}", TerminalTable.Bad);
            yield return (Columns.Align(finding.Rows), Style.Plain);
        }

        if (tally.KeysWithLostWrites + tally.KeysWithWrongAnswers - MaxFindings is > 0 and var more)
        {
            var keys = CountText.Of(more, "more key has", "more keys have");
            yield return ($"{keys} contradictions; --format json shows more of them.", Style.Plain);
        }

        foreach (var note in report.Notes)
        {
            yield return (note, TerminalTable.Warning);
        }
    }

    private string[] RowOf(NodeOutage failure) =>
    [
        report.Time.TextOf(failure.Began),
        failure.WasLeader ? $"{failure.Node} (leader)" : failure.Node,
        failure.Ended is { } ended ? "after " + RunClock.TextOf(report.Time.Elapsed(failure.Began, ended)) : "not yet",
        failure.LongestPause == 0 ? "none seen" : RunClock.TextOf(report.LengthOf(failure.LongestPause)),
        failure.Reason,
    ];

    private static string More(int count, string what) => count > 0 ? Format($"\n{count} more {what}") : "";

    private static string Format(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
