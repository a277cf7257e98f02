using System.CommandLine;
using Keva.Cli.Arguments;
using Keva.Cli.Commands;
using Keva.Cli.Commands.Shell;

namespace Keva.Cluster.Tests.CommandLine;

/// <summary>The commands of <c>keva</c>, and command lines from their help.</summary>
internal static class ProgramCommands
{
    /// <summary>The arguments of all examples in the help.</summary>
    public static string[][] ValidLines { get; } =
    [
        .. All().SelectMany(HelpText.ExamplesOf)
            .Select(line => ShellWords.Split(line).Words.SkipWhile(word => word != "keva").Skip(1).TakeWhile(IsArgument).ToArray()),
    ];

    /// <summary>
    /// One command line for each command that contacts a node, using this address. Commands that read files first are left out.
    /// </summary>
    public static IEnumerable<IEnumerable<string>> ThatAskNodes(string url) => All()
        .Where(command =>
            command.Action is not null
            && HelpText.OptionsOf(command).Any(option => option.Name == "--address")
            && command.Name is not ("shell" or "restore" or "login" or "await-stop"))

        // The first example supplies the required arguments.
        .Select(command => ShellWords.Split(HelpText.ExamplesOf(command)[0]).Words.Skip(1)
            .TakeWhile(word => word != "--address")
            .Select(word => word == "$(keva keygen)" ? "AAECAwQFBgcICQoLDA0ODw==" : word)
            .ToArray())

        // Everything after -- belongs to the child command.
        .Select(words => words.TakeWhile(word => word != "--").Concat(["--address", url]).Concat(words.SkipWhile(word => word != "--")));

    /// <summary>Every command of the program.</summary>
    public static IEnumerable<Command> All() => Below(KevaCommands.Create());

    private static IEnumerable<Command> Below(Command command) => command.Subcommands.SelectMany(Below).Prepend(command);

    private static bool IsArgument(string word) => word is not ("|" or ">" or "<");
}
