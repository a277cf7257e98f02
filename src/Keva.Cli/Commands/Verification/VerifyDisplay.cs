using Keva.Cli.Commands.Backups;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Spectre.Console;

namespace Keva.Cli.Commands.Verification;

/// <summary>Shows what happens during a run. With JSON output, only the final report is printed.</summary>
internal sealed class VerifyDisplay : IDisposable
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(500);

    private readonly CommandOutput output;
    private readonly TimeProvider clock;
    private readonly Lock gate = new();
    private readonly ProgressLine progress = new();
    private int findingsToPrint = 3;

    public VerifyDisplay(CommandOutput output, TimeProvider clock)
    {
        this.output = output;
        this.clock = clock;
        Time = new RunClock(clock, isLocal: output.IsTable);
    }

    public RunClock Time { get; }

    public void PrintStart(string? cluster, IReadOnlyList<VerifiedNode> nodes, VerifyLoad load, RunScope scope)
    {
        var whole = cluster is null ? "a cluster" : $"the cluster '{cluster}'";
        PrintText(
            $"Verifying {whole}: {CountText.Of(load.Clients, "client sends", "clients send")} up to {CountText.Of(load.Rate, "request")} "
            + $"a second to {string.Join(", ", nodes.Select(node => node.Name))}.");
        PrintText($"Their keys begin with {RunEvidence.JoinFirst(scope.Groups.Select(group => group.Prefix))} and are deleted at the end.");
        foreach (var line in RunScope.LinesOf(scope.Skipped))
        {
            PrintText($"Spaces {line}.");
        }

        PrintText("Kill, pause or disconnect nodes as you like. Press Ctrl-C to stop.");
    }

    public void PrintEnd()
    {
        PrintText(
            "The clients have ended. All keys are read once more. "
            + "If a node does not answer, that takes up to a minute, and Ctrl-C skips it.");

        // Show no more findings: the report follows and contains them.
        findingsToPrint = 0;
    }

    /// <summary>Shows that a node has failed or has recovered.</summary>
    public void Print(NodeOutage failure)
    {
        if (failure.Ended is { } ended)
        {
            // A pause is known only when it ends. The node may answer a read before that, so zero does not mean that writes went on.
            var pause = failure.LongestPause == 0 ? "" : $"; writes paused for {RunClock.TextOf(Time.Elapsed(0, failure.LongestPause))}";
            PrintEvent(
                ended,
                $"{failure.Node} serves again after {RunClock.TextOf(Time.Elapsed(failure.Began, ended))}{pause}",
                TerminalTable.Good);
        }
        else
        {
            PrintEvent(
                failure.Began,
                $"{failure.Node}{(failure.WasLeader ? ", the leader," : "")} does not serve: {failure.Reason}",
                TerminalTable.Warning);
        }
    }

    /// <summary>Shows that this program has injected a fault into a node, or has ended the fault.</summary>
    public void PrintFault(string sentence) => PrintEvent(clock.GetTimestamp(), sentence, Style.Plain);

    /// <summary>
    /// Shows a violation of a consistency guarantee. Shows only the first few, because one violation is usually followed by many more.
    /// </summary>
    public void Print(VerifyFinding finding)
    {
        if (Interlocked.Decrement(ref findingsToPrint) >= 0)
        {
            PrintEvent(
                clock.GetTimestamp(), $"BROKEN: {new FindingText(finding, Time).Headline}; Ctrl-C shows the report", TerminalTable.Bad);
        }
    }

    /// <summary>Shows the progress on a terminal, and announces when the run has enough answers. Runs until cancelled.</summary>
    public async Task PrintProgressAsync(VerifyTally tally, CancellationToken stop)
    {
        var began = clock.GetTimestamp();
        var isEnough = false;
        while (!stop.IsCancellationRequested)
        {
            if (!isEnough && tally.Evidence.Groups.All(group => group is { IsEnough: true, HasMostlyFailed: false }))
            {
                isEnough = true;
                PrintEvent(clock.GetTimestamp(), "enough requests are answered; Ctrl-C ends the run and prints the verdict", Style.Plain);
            }

            lock (gate)
            {
                progress.Print(() => $"{RunClock.TextOf(clock.GetElapsedTime(began))}: "
                    + $"{CountText.Of(tally.Writes, "write")}, {CountText.Of(tally.Reads, "read")}");
            }

            await Task.Delay(ProgressInterval, clock, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (gate)
        {
            progress.Clear();
        }
    }

    public void Dispose() => progress.Dispose();

    private void PrintText(string sentence)
    {
        if (!output.IsJson)
        {
            lock (gate)
            {
                progress.Clear();
                Terminal.Line(sentence);
            }
        }
    }

    private void PrintEvent(long moment, string sentence, Style style)
    {
        if (!output.IsTable)
        {
            PrintText($"{Time.TextOf(moment)} {sentence}");
            return;
        }

        var line = TerminalTable.LabelGrid();
        line.AddRow(new Text(Time.TextOf(moment), TerminalTable.Dim), new Text(sentence, style));
        lock (gate)
        {
            progress.Clear();
            StyledOutput.Write(line);
        }
    }
}
