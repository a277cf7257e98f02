using System.CommandLine;
using System.Globalization;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Commands.Completion;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Shell;

/// <summary>
/// Runs command lines from a prompt or from a script. A prompt runs until the user quits. A script stops at the first line that fails.
/// </summary>
internal sealed class ShellSession(RootCommand root)
{
    private static readonly string[] BuiltIns = ["help", "exit"];
    private static readonly TimeSpan NamesTimeout = TimeSpan.FromSeconds(1);

    public async Task<int> RunScriptAsync(IAsyncEnumerable<string> lines, CancellationToken cancellation)
    {
        var number = 0;
        await foreach (var line in lines)
        {
            number++;
            if (line.TrimStart() is "" or ['#', ..])
            {
                continue;
            }

            var (exitCode, isOver) = await RunLineAsync(line, cancellation);
            if (exitCode != ExitCode.Ok)
            {
                Terminal.Error(string.Create(CultureInfo.InvariantCulture, $"line {number} failed; the lines after it were not run"));
                return exitCode;
            }

            if (isOver)
            {
                break;
            }
        }

        return ExitCode.Ok;
    }

    public async Task<int> RunPromptAsync(NodeAddress node, CancellationToken cancellation)
    {
        await RefreshNamesAsync(node, isFirst: true, cancellation);
        Terminal.Line("Tab completes, 'help' lists the commands, 'exit' or Ctrl-D ends.");
        var history = new ShellHistory(ShellHistory.DefaultFile, root);
        var prompt = new ShellPrompt(
            $"keva {node.Url.Authority}{node.Url.AbsolutePath.TrimEnd('/')}> ",
            history,
            typed => ShellCompleter.Complete(CompletionNode.FromCommand(root), typed, BuiltIns));
        while (!cancellation.IsCancellationRequested && prompt.ReadLine() is { } line)
        {
            if (line.Trim().Length == 0)
            {
                continue;
            }

            history.Add(line);
            if ((await RunUntilInterruptedAsync(line, cancellation)).IsOver)
            {
                break;
            }

            await RefreshNamesAsync(node, isFirst: false, cancellation);
        }

        return ExitCode.Ok;
    }

    private async Task<(int ExitCode, bool IsOver)> RunUntilInterruptedAsync(string line, CancellationToken cancellation)
    {
        using var signals = new StopSignals(cancellation);
        try
        {
            return await RunLineAsync(line, signals.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (ExitCode.Failure, IsOver: false);
        }
    }

    private async Task<(int ExitCode, bool IsOver)> RunLineAsync(string line, CancellationToken cancellation)
    {
        var parsed = ShellWords.Split(line);
        if (parsed.OpenQuote is { } quote)
        {
            Terminal.Error($"the quote {quote} is not closed");
            return (ExitCode.Usage, IsOver: false);
        }

        string[] words = [.. parsed.Words is ["keva", ..] ? parsed.Words.Skip(1) : parsed.Words];
        return words switch
        {
            [] => (ExitCode.Ok, IsOver: false),
            ["exit" or "quit"] => (ExitCode.Ok, IsOver: true),
            _ => (await CommandRunner.RunAsync(root, words, cancellation), IsOver: false),
        };
    }

    /// <summary>
    /// Updates the member names for completion. If the node does not answer, the shell continues: the commands report the problem
    /// themselves.
    /// </summary>
    private static async Task RefreshNamesAsync(NodeAddress node, bool isFirst, CancellationToken cancellation)
    {
        using var connection = new NodeConnection(node, NamesTimeout);
        try
        {
            var cluster = await new ClusterClient(connection).GetAsync(cancellation);
            MemberNames.Update([.. cluster.Members.Select(member => member.Name)]);
            if (isFirst)
            {
                Terminal.Line(
                    $"{cluster.Node ?? "A node"} of the cluster '{cluster.Cluster}': "
                    + $"{CountText.Of(cluster.Members.Count, "member")}, "
                    + $"{(cluster.Leader is { } leader ? $"{leader} leads" : "NOBODY LEADS")}.");
            }
        }
        catch (KevaException exception)
        {
            if (isFirst)
            {
                Terminal.Error(RequestFailure.Explain(exception, node));
            }
        }
    }
}
