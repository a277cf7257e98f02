using Keva.Cli;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class TerminalTests
{
    [Fact]
    public void What_a_terminal_would_obey_is_shown_instead() =>
        Assert.Equal("a\tb\nc\\x1b]52;c;eA==\\x07\\x9b é", Terminal.Harmless("a\tb\r\nc\e]52;c;eA==\a\u009b é"));
}
