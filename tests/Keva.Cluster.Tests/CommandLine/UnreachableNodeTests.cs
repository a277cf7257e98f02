using Keva.Cli;
using Keva.Cli.Commands.Shell;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The messages of commands when no node listens at the address.</summary>
public sealed class UnreachableNodeTests
{
    [FactOnLinux]
    public async Task Each_command_says_on_one_line_which_address_was_tried()
    {
        var url = $"http://127.0.0.1:{FreePorts.Next()}";
        foreach (var words in CommandsThatAskNodes(url))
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
        // Use the command from docs/OPERATIONS.md. jq 1.6 exits with success on empty input.
        var page = await File.ReadAllLinesAsync(Repository.PathOf("docs", "OPERATIONS.md"));
        var question = page.Single(line => line.Contains("| jq -e ", StringComparison.Ordinal)).Trim();
        var nobody = new Dictionary<string, string> { ["KEVA_ADDRESS"] = $"http://127.0.0.1:{FreePorts.Next()}" };

        var answer = await BashCommand.RunAsync(question, Path.GetTempPath(), nobody);

        Assert.True(answer.ExitCode != 0, answer.Output);
        Assert.StartsWith("keva: no node answers", answer.Errors, StringComparison.Ordinal);
    }

    /// <summary>
    /// One command line for each command that contacts a node, using this address. Restore and login are left out: they read files first.
    /// </summary>
    internal static IEnumerable<IEnumerable<string>> CommandsThatAskNodes(string url) => HelpTests.All()
        .Where(command =>
            command.Action is not null
            && HelpText.OptionsOf(command).Any(option => option.Name == "--address")
            && command.Name is not ("shell" or "restore" or "login"))

        // The first example supplies the required arguments.
        .Select(command => ShellWords.Split(HelpText.ExamplesOf(command)[0]).Words.Skip(1)
            .TakeWhile(word => word != "--address")
            .Select(word => word == "$(keva keygen)" ? "AAECAwQFBgcICQoLDA0ODw==" : word)
            .ToArray())

        // Everything after -- belongs to the child command.
        .Select(words => words.TakeWhile(word => word != "--").Concat(["--address", url]).Concat(words.SkipWhile(word => word != "--")));
}
