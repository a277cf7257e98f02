using Keva.Cli.Arguments;
using Keva.Cli.Commands;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class LeadingOptionTests
{
    [Theory]
    [InlineData("--address u kv get a", "kv get --address u a")]
    [InlineData("--address=u --format json cluster status", "cluster status --address=u --format json")]
    [InlineData("-address u lock a -- keva kv get a", "lock -address u a -- keva kv get a")]
    [InlineData("--address kv kv get kv", "kv get --address kv kv")]
    public void Connection_options_may_precede_the_command(string typed, string taken) => Assert.Equal(taken, Take(typed));

    [Theory]
    [InlineData("kv get a --address u")]
    [InlineData("--node-identity start --working-directory kv")]
    [InlineData("--address u")]
    [InlineData("--address")]
    [InlineData("--address u nonsense")]
    [InlineData("--verbose kv get a")]
    [InlineData("")]
    public void Other_arguments_are_not_reordered(string typed) => Assert.Equal(typed, Take(typed));

    private static string Take(string typed) =>
        string.Join(' ', LeadingOptions.MoveAfterCommand(KevaCommands.Create(), typed.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
}
