using System.CommandLine;
using System.CommandLine.Parsing;

namespace Keva.Cli.Printing;

/// <summary>What happens if the reader of the standard output closes the pipe, as head(1) does after its last line.</summary>
internal enum ClosedPipe
{
    /// <summary>The command finishes its work without output, and its exit code reports that work.</summary>
    DropsOutput,

    /// <summary>The command ends with 0. It only shows something, and the reader has seen enough.</summary>
    EndsCommand,

    /// <summary>The command fails, because its work is to deliver the whole output.</summary>
    FailsCommand,
}

/// <summary>Chooses what a closed pipe does to each command.</summary>
internal static class ClosedPipeRules
{
    public static ClosedPipe Of(ParseResult parsed) => NameOf(parsed.CommandResult) switch
    {
        "kv watch" or "kv list" or "kv history" or "cluster tail" or "monitor" => ClosedPipe.EndsCommand,
        "cluster status" when parsed.GetResult("--watch") is OptionResult { Implicit: false } => ClosedPipe.EndsCommand,
        "export" or "token create" => ClosedPipe.FailsCommand,
        _ => ClosedPipe.DropsOutput,
    };

    private static string NameOf(CommandResult command) =>
        command.Parent is CommandResult parent ? $"{NameOf(parent)} {command.Command.Name}".TrimStart() : "";
}
