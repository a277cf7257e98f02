using Keva.Cli;
using Keva.Cli.Arguments;
using Keva.Cli.Commands;
using Keva.Cli.Commands.Shell;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class CommandAliasesTests
{
    [Theory]
    [InlineData("get a", "kv get a")]
    [InlineData("put ls del", "kv set ls del")]
    [InlineData("kv put a 1", "kv set a 1")]
    [InlineData("del a", "kv delete a")]
    [InlineData("kv rm a", "kv delete a")]
    [InlineData("ls", "kv list")]
    [InlineData("incr n -5", "kv incr n -5")]
    [InlineData("space ls", "space list")]
    [InlineData("status", "cluster status")]
    [InlineData("help", "--help")]
    [InlineData("help kv put", "kv set --help")]
    [InlineData("version", "--version")]
    [InlineData("--address a:3800 get k", "kv get --address a:3800 k")]
    [InlineData("a:3800", "shell --address a:3800")]
    [InlineData("a:3800 cluster show", "cluster show --address a:3800")]
    [InlineData("a:3800 actor hierarchy", "actor hierarchy --address a:3800")]
    [InlineData("cluster down -a akka.tcp://keva@b:3700", "cluster down akka.tcp://keva@b:3700")]
    [InlineData("cluster leave -a b:3700 --yes", "cluster remove b:3700 --yes")]
    public void The_syntax_of_another_tool_is_translated_to_a_valid_command(string typed, string meant)
    {
        var program = KevaCommands.Create();

        Assert.Equal(meant, string.Join(' ', CommandAliases.Translate(program, typed.Split(' '))));
        Assert.Null(CommandRunner.Validate(CommandRunner.Parse(program, typed.Split(' '))));
    }

    [Fact]
    public void Valid_command_lines_are_not_translated()
    {
        var program = KevaCommands.Create();

        Assert.All(ProgramCommands.ValidLines, words => Assert.Equal(words, CommandAliases.Translate(program, words)));
    }

    [Theory]
    [InlineData("clsuter show", "did you mean 'cluster'?")]
    [InlineData("a:3800 clsuter show", "did you mean 'cluster'?")]
    [InlineData("import ", "<file>: the path is empty")]
    [InlineData("dev --directory ", "--directory: the path is empty")]
    [InlineData("lock a -- ", "<command>: the path is empty")]
    [InlineData("cluster stauts", "did you mean 'status'?")]
    [InlineData("cluster show --fromat json", "did you mean '--format'?")]
    [InlineData("kv delete foo --prefix", "as in 'kv delete --prefix tmp/'")]
    [InlineData("kv set a b --create --if-revision x", "--if-revision")]
    [InlineData("kv incr a x", "the amount must be a whole number, not 'x'")]
    [InlineData("cluster leave -a", "there is no command or option '-a'")]
    public void A_usage_error_suggests_the_correct_command(string typed, string problem) => Assert.Contains(
        problem, CommandRunner.Validate(CommandRunner.Parse(KevaCommands.Create(), typed.Split(' '))), StringComparison.Ordinal);

    [Theory]
    [InlineData("put a secret")]
    [InlineData("kv put a secret")]
    [InlineData("a:3800 set a secret")]
    [InlineData("kv ste a secret")]
    public void The_shell_history_redacts_the_value_in_every_form_of_the_set_command(string line) => Assert.DoesNotContain(
        "secret", new ShellHistory(file: null, KevaCommands.CreateForShell()).Redact(line) ?? "", StringComparison.Ordinal);

    [Fact]
    public async Task An_empty_space_name_gives_a_one_line_usage_error()
    {
        var result = await KevaProcess.RunAsync("space", "create", "", "--address", $"127.0.0.1:{FreePorts.Next()}");

        Assert.Equal(ExitCode.Usage, result.ExitCode);
        Assert.StartsWith("keva: an argument is empty", Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public void The_help_lists_every_command_and_puts_kv_first()
    {
        var program = KevaCommands.Create();

        var listed = CommandGroups.GroupsOf(program).SelectMany(group => group.Commands).ToArray();

        Assert.Equal("kv", listed[0].Name);
        Assert.Equal(program.Subcommands.OrderBy(one => one.Name), listed.OrderBy(one => one.Name));
    }
}
