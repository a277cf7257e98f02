using Keva.Cli.Printing;
using Keva.Tests;

namespace Keva.Cluster.Tests.CommandLine;

[Trait(Tier.Name, Tier.Quick)]
public sealed class TerminalTests
{
    [Fact]
    public void Terminal_control_characters_are_escaped() =>
        Assert.Equal("a\tb\nc\\x1b]52;c;eA==\\x07\\x9b é", Terminal.Sanitize("a\tb\r\nc\e]52;c;eA==\a\u009b é"));
}
