using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using Keva.Cli.Arguments;

namespace Keva.Cli.Commands.Completion;

/// <summary>The words that can follow a command. Used for the completion in all shells, including <c>keva shell</c>.</summary>
/// <param name="Path">The command with all parent commands, beginning with the program's name.</param>
/// <param name="Summary">What the command does.</param>
/// <param name="Commands">The subcommands.</param>
/// <param name="Options">The options of the command and those of its parents.</param>
/// <param name="Values">The possible values of the arguments, if they are known.</param>
internal sealed record CompletionNode(
    string Path,
    string Summary,
    IReadOnlyList<CompletionNode> Commands,
    IReadOnlyList<CompletionOption> Options,
    IReadOnlyList<string> Values)
{
    public string Name => Path[(Path.LastIndexOf(' ') + 1)..];

    public IEnumerable<CompletionNode> All => Commands.SelectMany(command => command.All).Prepend(this);

    public static CompletionNode FromCommand(Command command) => new(
        HelpText.PathOf(command),
        HelpText.SummaryOf(command),
        [.. command.Subcommands.Where(sub => !sub.Hidden).Select(FromCommand)],
        [.. HelpText.OptionsOf(command).DistinctBy(option => option.Name, StringComparer.Ordinal).Select(CompletionOption.FromCommand)],
        [.. command.Arguments.SelectMany(argument => argument.GetCompletions(CompletionContext.Empty)).Select(item => item.Label)]);
}

/// <summary>An option, for completion.</summary>
/// <param name="Name">The name that completion suggests.</param>
/// <param name="Names">All names that the user may type.</param>
/// <param name="Summary">What the option does.</param>
/// <param name="TakesValue">Whether the next word is the option's value.</param>
/// <param name="IsPath">Whether the value is a file or a directory.</param>
/// <param name="Values">The possible values, if they are known.</param>
internal sealed record CompletionOption(
    string Name, IReadOnlyList<string> Names, string Summary, bool TakesValue, bool IsPath, IReadOnlyList<string> Values)
{
    private static readonly string[] Paths = ["--config-file", "--working-directory", "--directory", "--hocon"];

    public static CompletionOption FromCommand(Option option)
    {
        var takesValue = option is not (HelpOption or VersionOption) && option.ValueType != typeof(bool);
        return new CompletionOption(
            option.Name,
            [.. option.Aliases.Append(option.Name).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
            option.Description ?? "",
            takesValue,
            Paths.Contains(option.Name, StringComparer.Ordinal),
            takesValue ? [.. option.GetCompletions(CompletionContext.Empty).Select(item => item.Label)] : []);
    }
}
