using System.CommandLine;
using System.CommandLine.Invocation;
using Keva.Cli.Printing;

namespace Keva.Cli.Arguments;

/// <summary>Prints the help text for <c>--help</c>.</summary>
internal sealed class HelpTextAction : SynchronousCommandLineAction
{
    private const int MaxColumns = 120;
    private const int PipeColumns = 100;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        if (UnknownOptionCheck.MayBeArgument(parseResult))
        {
            Terminal.Error(UsageError.Describe(
                parseResult,
                "an option for help cannot stand beside other words, and nothing was done; to use it as a word, write it after --"));
            return ExitCode.Usage;
        }

        var width = Console.IsOutputRedirected ? PipeColumns : Math.Min(Console.WindowWidth, MaxColumns);
        Terminal.Line(HelpText.Format(parseResult.CommandResult.Command, width));
        return ExitCode.Ok;
    }
}
