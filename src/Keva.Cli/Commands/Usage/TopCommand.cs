using System.CommandLine;
using Keva.Api;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;
using Spectre.Console;

namespace Keva.Cli.Commands.Usage;

/// <summary><c>keva top</c>: shows who uses the cluster, and how much.</summary>
internal static class TopCommand
{
    private const string Description = """
        Shows who uses the cluster: folders, tokens, hot keys and slow requests.
        In a terminal, the view refreshes until you press q. Otherwise it is printed once. Needs the right 'observe'. A hot key appears only
        if the token may read it.
        Example:
          keva top --once
          keva top --prefix reports/ --format json
        """;

    // Adding up the folders reads all keys, so only every few views do that.
    private const int ViewsPerSum = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Create()
    {
        var prefix = new Option<string?>("--prefix")
        {
            HelpName = "text",
            Description = "show the folders below this prefix; the token must be allowed to read them",
        };
        var once = new Option<bool>("--once") { Description = "print once, also in a terminal" };
        var node = new NodeOptions();
        var command = new Command("top", Description) { prefix, once };
        node.AddTo(command);
        command.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var first = await ReadAsync(connection, parsed.GetValue(prefix) ?? "", known: null, cancellation);
            if (output.IsTable && !parsed.GetValue(once) && StyledOutput.CanRedraw && !Console.IsInputRedirected)
            {
                await LiveView.RunAsync((live, end) => RefreshAsync(live, connection, first, end), cancellation);
            }
            else
            {
                output.Print(first, CliJson.Default.TopOutput, new TopText(first).ToText, new TopText(first).ToTable);
            }

            return ExitCode.Ok;
        }));
        return command;
    }

    private static async Task RefreshAsync(LiveView live, NodeConnection connection, TopOutput top, CancellationToken cancellation)
    {
        live.Show(new TopText(top).ToTable());
        for (var view = 1; !cancellation.IsCancellationRequested; view++)
        {
            try
            {
                await Task.Delay(Pause, TimeProvider.System, cancellation);
                var knownFolders = view % ViewsPerSum == 0 ? null : top.Data;
                top = await ReadAsync(connection, top.Prefix, knownFolders, cancellation);
                live.Show(new TopText(top).ToTable());
            }
            catch (KevaException exception)
            {
                live.Show(new Text(Terminal.OneLine(RequestFailure.Explain(exception, connection.Node)), TerminalTable.Bad));
            }
        }
    }

    /// <param name="known">The folders of the last view; null to add them up again.</param>
    private static async Task<TopOutput> ReadAsync(
        NodeConnection connection, string prefix, FoldersModel? known, CancellationToken cancellation)
    {
        var usage = await connection.GetAsync("/v1/usage", ApiJson.Default.UsageModel, cancellation);
        var path = $"/v1/storage/folders?prefix={Uri.EscapeDataString(prefix)}";
        return new TopOutput(prefix, known ?? await connection.GetAsync(path, ApiJson.Default.FoldersModel, cancellation), usage);
    }
}
