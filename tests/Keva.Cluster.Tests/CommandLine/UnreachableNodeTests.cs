using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The messages of commands when no node listens at the address.</summary>
public sealed class UnreachableNodeTests
{
    [FactOnLinux]
    public async Task Each_command_says_on_one_line_which_address_was_tried()
    {
        var url = $"http://127.0.0.1:{FreePorts.Next()}";
        foreach (var words in ProgramCommands.ThatAskNodes(url))
        {
            var result = await KevaProcess.RunAsync(words);

            Assert.Equal(1, result.ExitCode);
            Assert.Equal(
                $"keva: no node answers at {url}/ (Connection refused); is it running, and is --address right?",
                Assert.Single(result.ErrorLines));
        }
    }

    [FactIfProgram("jq")]
    public async Task The_documented_check_before_a_stop_fails_if_no_node_answers()
    {
        // Use the command from docs/operations/OPERATIONS.md. jq 1.6 exits with success on empty input.
        var page = await File.ReadAllLinesAsync(Repository.PathOf("docs", "operations/OPERATIONS.md"));
        var question = page.Single(line => line.Contains("| jq -e ", StringComparison.Ordinal)).Trim();
        var nobody = new Dictionary<string, string> { ["KEVA_ADDRESS"] = $"http://127.0.0.1:{FreePorts.Next()}" };

        var answer = await BashCommand.RunAsync(question, Path.GetTempPath(), nobody);

        Assert.True(answer.ExitCode != 0, answer.Output);
        Assert.StartsWith("keva: no node answers", answer.Errors, StringComparison.Ordinal);
    }

    [FactIfProgram("jq")]
    public async Task The_documented_check_before_a_stop_fails_while_only_another_node_may_stop()
    {
        var page = await File.ReadAllLinesAsync(Repository.PathOf("docs", "operations/OPERATIONS.md"));
        var filter = page.Single(line => line.Contains("| jq -e ", StringComparison.Ordinal)).Split('|', 2)[1];

        Assert.Equal(1, (await CheckAsync("host1")).ExitCode);
        Assert.Equal(0, (await CheckAsync("host2")).ExitCode);

        Task<ProgramResult> CheckAsync(string mayStop) => BashCommand.RunAsync(
            $$"""echo '{"quorum":{"survives":1},"may_stop":["{{mayStop}}"],"members":[{"ready":true}]}' |{{filter}}""",
            Path.GetTempPath(),
            new Dictionary<string, string>());
    }
}
