using System.CommandLine;
using System.CommandLine.Invocation;
using Keva.Cli.Printing;
using Keva.Node.Base;

namespace Keva.Cli.Arguments;

/// <summary>Prints the version and the Git commit of this program. The nodes that the program starts have the same version.</summary>
internal sealed class VersionTextAction : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        Terminal.Line(NodeVersion.Text);
        return ExitCode.Ok;
    }
}
