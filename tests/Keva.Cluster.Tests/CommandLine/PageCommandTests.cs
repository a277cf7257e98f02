using Keva.Cli;
using Keva.Cli.Commands;
using Keva.Cli.Commands.Shell;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>
/// Checks the <c>keva</c> commands in the text and code blocks of the docs. <see cref="OperatorPageTests"/> runs the blocks of some pages.
/// </summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class PageCommandTests
{
    public static TheoryData<string> Pages => [.. Repository.ManualPages.Select(page => $"docs/{page}").Append("README.md")];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task The_docs_mention_only_commands_and_options_that_exist(string page)
    {
        var lines = await File.ReadAllLinesAsync(Repository.PathOf(page));
        Assert.Empty(lines.SelectMany(CommandsIn).SelectMany(ErrorsOf));
    }

    [Theory]
    [InlineData("keva clutser status")]
    [InlineData("keva cluster status --fromat json")]
    public void The_page_check_detects_unknown_commands_and_options(string line) =>
        Assert.NotEmpty(ErrorsOf(Assert.Single(CommandsIn($"Type `{line}` then."))));

    /// <summary>Ignores missing required arguments, because a sentence may name a command without them.</summary>
    private static IEnumerable<string> ErrorsOf(string line)
    {
        var program = KevaCommands.Create();
        var words = ShellWords.Split(line).Words.Skip(1).ToArray();
        return CommandRunner.Parse(program, words).Errors
            .Where(error => !error.Message.Contains("equired", StringComparison.Ordinal))
            .Select(error => $"{line}: {error.Message}");
    }

    /// <summary>The commands in a code block line or in inline code, without pipes, redirections and shell comments.</summary>
    private static IEnumerable<string> CommandsIn(string line)
    {
        var typed = line.Trim();
        typed = typed.StartsWith("$ ", StringComparison.Ordinal) ? typed[2..] : typed;
        var candidates = IsCommand(typed) ? [typed] : line.Split('`').Where((_, position) => position % 2 == 1).Where(IsCommand);
        return candidates.Select(command => command.Split([" | ", " #", " > ", " < ", ";"], StringSplitOptions.None)[0].Trim());
    }

    private static bool IsCommand(string text) =>
        text.StartsWith("keva ", StringComparison.Ordinal) && (char.IsAsciiLetter(text[5]) || text[5] == '-');
}
