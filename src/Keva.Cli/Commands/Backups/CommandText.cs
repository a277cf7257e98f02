using System.CommandLine;
using System.CommandLine.Parsing;
using Keva.Cli.Commands.Shell;

namespace Keva.Cli.Commands.Backups;

/// <summary>Writes the user's command out again, so that advice can be a whole command. A command line contains no secret.</summary>
internal static class CommandText
{
    /// <param name="leftOut">The options that the caller replaces.</param>
    public static string Of(ParseResult parsed, params Option[] leftOut)
    {
        var words = parsed.CommandResult.Children.OrderBy(given => given is OptionResult).SelectMany(given => given switch
        {
            ArgumentResult => given.Tokens.Select(token => token.Value),
            OptionResult { Implicit: false, Option: var option } when !leftOut.Contains(option) =>
                given.Tokens.SelectMany(token => new[] { option.Name, token.Value }).DefaultIfEmpty(option.Name),
            _ => [],
        });
        return string.Join(' ', [.. NamesOf(parsed.CommandResult), .. words.Select(ShellWords.Quote)]);
    }

    private static IEnumerable<string> NamesOf(CommandResult command) =>
        command.Parent is CommandResult parent ? [.. NamesOf(parent), command.Command.Name] : ["keva"];
}
