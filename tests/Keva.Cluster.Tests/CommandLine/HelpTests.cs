using System.CommandLine;
using Keva.Cli;
using Keva.Cli.Arguments;
using Keva.Cli.Commands;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class HelpTests
{
    public static TheoryData<string> Commands => [.. ProgramCommands.All().Select(HelpText.PathOf)];

    [Theory]
    [MemberData(nameof(Commands))]
    public void The_help_of_every_command_has_a_summary_and_an_example_and_describes_all_options(string path)
    {
        var command = ProgramCommands.All().Single(command => HelpText.PathOf(command) == path);

        Assert.InRange(HelpText.SummaryOf(command).Length, 10, 90);
        Assert.All(command.Arguments, argument => Assert.False(string.IsNullOrWhiteSpace(argument.Description), argument.Name));
        Assert.All(command.Options, option => Assert.False(string.IsNullOrWhiteSpace(option.Description), option.Name));
        if (command.Action is not null && command is not RootCommand)
        {
            Assert.NotEmpty(HelpText.ExamplesOf(command));
            Assert.Contains(HelpText.ExamplesOf(command), example => example.Contains(path, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData(80)]
    [InlineData(120)]
    public void Help_keeps_to_the_width_of_the_terminal(int width)
    {
        foreach (var command in ProgramCommands.All())
        {
            var help = HelpText.Format(command, width);
            var text = help[..(help.IndexOf("\nExamples:", StringComparison.Ordinal) is var end and > 0 ? end : help.Length)];
            Assert.All(text.Split('\n'), line => Assert.True(line.Length <= width, $"{line.Length} characters: {line}"));
        }
    }

    [Fact]
    public void The_help_of_the_program_begins_with_first_steps_that_are_valid_commands()
    {
        var program = KevaCommands.Create();

        var beginning = HelpText.Format(program, width: 80).Split('\n')[..8];

        Assert.Equal("keva dev", FirstSteps.Commands[0].Line);
        Assert.All(FirstSteps.Commands, step =>
        {
            Assert.Contains(beginning, line => line.Contains(step.Line, StringComparison.Ordinal));
            Assert.Null(CommandRunner.Validate(CommandRunner.Parse(program, step.Line.Split(' ')[1..])));
        });
    }

    [Fact]
    public void Only_the_help_of_start_lists_the_options_of_a_node_which_also_work_without_that_word()
    {
        var program = KevaCommands.Create();
        var start = program.Subcommands.Single(command => command.Name == "start");

        Assert.All(start.Options.Where(option => !option.Hidden), option =>
        {
            var name = option.Name;
            string[] arguments = option.ValueType == typeof(bool) ? [name] : [name, "1"];
            Assert.Contains(name, HelpText.Format(start, width: 120), StringComparison.Ordinal);
            Assert.DoesNotContain(name, HelpText.Format(program, width: 120), StringComparison.Ordinal);
            Assert.Null(CommandRunner.Validate(CommandRunner.Parse(program, arguments)));
        });
        Assert.Contains("'keva start --help'", UsageError.Describe(CommandRunner.Parse(program, ["--set"]), ""), StringComparison.Ordinal);
    }

    [Fact]
    public void Help_keeps_the_paragraphs_of_a_description() => Assert.Contains(
        "refuses to remove it.\n\nThe cluster",
        HelpText.Format(ProgramCommands.All().Single(command => HelpText.PathOf(command) == "keva cluster down"), width: 120),
        StringComparison.Ordinal);

    [Fact]
    public void The_help_of_cluster_transfer_matches_the_expected_text() => Assert.Equal(
        """
        Makes a member the leader. The default is the most up-to-date follower.

        Usage: keva cluster transfer [<member>] [options]

        Arguments:
          <member>  the member's name

        Options:
          --address <url>             a node's URL (default: KEVA_ADDRESS, then
                                      http://127.0.0.1:3800)
          --ca <file>                 the authority of the nodes' certificates, in PEM
                                      (default: KEVA_CA, then those of this machine)
          --token-file <file>         a file with the token, or - for the first line of
                                      the standard input (default: KEVA_TOKEN, or
                                      KEVA_TOKEN_FILE)
          --format <table|text|json>  table, text or json (default: table on a terminal,
                                      text in a pipe)
          -h, --help                  shows this

        Examples:
          keva cluster transfer
          keva cluster transfer host2
        """.ReplaceLineEndings("\n"),
        HelpText.Format(ProgramCommands.All().Single(command => HelpText.PathOf(command) == "keva cluster transfer"), width: 80));
}
