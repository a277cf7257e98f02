using Keva.Cli.Commands;
using Keva.Cli.Commands.Completion;
using Keva.Cli.Commands.Shell;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class ShellCompleterTests
{
    private static readonly CompletionNode Root = CompletionNode.FromCommand(KevaCommands.CreateForShell());

    [Theory]
    [InlineData("cl", 0, "cluster")]
    [InlineData("keva cl", 5, "cluster")]
    [InlineData("cluster s", 8, "show status step-down")]
    [InlineData("cluster show --fo", 13, "--format")]
    [InlineData("cluster show --format ", 22, "json table text")]
    [InlineData("cluster show --format j", 22, "json")]
    [InlineData("kv g", 3, "get")]
    [InlineData("kv get --st", 7, "--stale")]
    [InlineData("kv get --add", 7, "--address")]
    [InlineData("hel", 0, "help")]
    [InlineData("ex", 0, "exit export")]
    [InlineData("nonsense", 0, "")]
    [InlineData("start", 0, "")]
    public void The_word_at_the_cursor_is_completed(string typed, int from, string words)
    {
        var found = ShellCompleter.Complete(Root, typed, ["help", "exit"]);

        Assert.Equal((from, words), (found.From, string.Join(' ', found.Words.Order(StringComparer.Ordinal))));
    }

    [Fact]
    public void Completion_finds_the_common_prefix_of_all_candidates()
    {
        Assert.Equal("s", ShellCompleter.Complete(Root, "cluster s", []).CommonPrefix);
        Assert.Equal("down", ShellCompleter.Complete(Root, "cluster d", []).CommonPrefix);
        Assert.Equal("", ShellCompleter.Complete(Root, "nonsense", []).CommonPrefix);
    }
}
