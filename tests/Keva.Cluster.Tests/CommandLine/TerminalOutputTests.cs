using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>Commands that a user types into a terminal. The program <c>script</c> provides that terminal.</summary>
public sealed class TerminalOutputTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [FactIfProgram("script")]
    public async Task No_table_live_view_or_prompt_writes_escape_codes_into_a_pipe()
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        const string Commands = """
            export GITHUB_ACTIONS=true
            keva top --format table | cat > top
            keva cluster status --watch --format table | head -n 3 > watch
            keva shell | cat > shell
            """;
        await using var terminal = StartInTerminal(Commands, cluster.Nodes[0]);
        await WaitForAsync(terminal, "> ");

        await terminal.WriteLineAsync("cluster show --format table\nexit");
        await terminal.WaitForEndAsync();

        foreach (var (file, word) in new[] { ("top", "folder"), ("watch", "leader"), ("shell", "role") })
        {
            var text = await File.ReadAllTextAsync(directory.Sub(file));
            Assert.Contains(word, text, StringComparison.Ordinal);
            Assert.DoesNotContain('\e', text);
        }
    }

    [FactIfProgram("script")]
    public async Task A_live_view_ends_on_q_or_Ctrl_C_and_restores_the_cursor_and_the_terminal_mode()
    {
        const string CursorHidden = "\e[?25l";
        const string CursorShown = "\e[?25h";
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        foreach (var (view, key) in new[] { ("top", "q"), ("top", "\u0003"), ("cluster status --watch", "q") })
        {
            await using var terminal = StartInTerminal($"trap : INT; stty -g > before; keva {view} && stty -g > after", cluster.Nodes[0]);
            await WaitForAsync(terminal, "Press q");

            await terminal.TypeAsync(key);
            var end = await terminal.WaitForEndAsync();

            Assert.Equal((view, 0), (view, end.ExitCode));
            Assert.Contains(CursorShown, end.Output.Split(CursorHidden)[^1], StringComparison.Ordinal);
            Assert.Equal(await File.ReadAllTextAsync(directory.Sub("before")), await File.ReadAllTextAsync(directory.Sub("after")));
        }
    }

    private static Task WaitForAsync(KevaProcess terminal, string text) =>
        Eventually.BecomesTrueAsync(() => terminal.Output.Contains(text, StringComparison.Ordinal), $"the terminal shows '{text}'");

    private KevaProcess StartInTerminal(string commands, NodeUnderTest node)
    {
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = BashCommand.Path,
            ["SHELL"] = "/bin/bash",
            ["TERM"] = "xterm",
            ["HOME"] = directory.Path,
            ["KEVA_ADDRESS"] = node.Url,
        };
        string[] arguments = ["-qec", $"stty cols 120 rows 40\n{commands}", "/dev/null"];
        return KevaProcess.Start(arguments, environment, directory.Path, program: "script");
    }
}
