using System.CommandLine;
using System.CommandLine.Parsing;
using Keva.Node.Base.Text;

namespace Keva.Cli.Arguments;

/// <summary>
/// Finds misspelt options that would be taken for a key, a value or a name. For example, <c>--formt json</c> must not be read as the key
/// <c>--formt</c> with the value <c>json</c>. Words after <c>--</c> are not checked.
/// </summary>
internal static class UnknownOptionCheck
{
    /// <summary>What is wrong with the words of a command line; null if there is no problem.</summary>
    public static string? Validate(ParseResult parsed)
    {
        var words = WordsOf(parsed.CommandResult);
        var options = HelpText.OptionsOf(parsed.CommandResult.Command).SelectMany(option => option.Aliases.Prepend(option.Name)).ToList();
        for (var i = 0; i < words.Count - CountAfterDashes(parsed); i++)
        {
            var name = words[i].Split('=')[0];
            var suggestion = name.StartsWith('-') ? NameSuggestion.Suggest(name, options) : "";

            // Any argument after the first may be a value to store, and such values often contain options for other programs. So refuse
            // such an argument only if it resembles one of this command's options.
            if (LooksLikeOption(name) && (i == 0 || suggestion.Length > 0))
            {
                return $"there is no option '{name}'{(suggestion.Length > 0 ? $"{suggestion} To" : "; to")} use it as a word, "
                    + "write it after --";
            }
        }

        return null;
    }

    /// <summary>
    /// Whether the user has given at least one argument, and the command accepts another one. If so, the user may have meant <c>-h</c> as
    /// that argument and not as a request for help.
    /// </summary>
    public static bool MayBeArgument(ParseResult parsed)
    {
        var count = WordsOf(parsed.CommandResult).Count;
        return count > 0 && count < parsed.CommandResult.Command.Arguments.Count;
    }

    private static List<string> WordsOf(CommandResult command) =>
        [.. command.Command.Arguments.SelectMany(argument => command.GetResult(argument)?.Tokens ?? []).Select(token => token.Value)];

    private static int CountAfterDashes(ParseResult parsed) =>
        parsed.Tokens.SkipWhile(token => token.Type != TokenType.DoubleDash).Count(token => token.Type == TokenType.Argument);

    private static bool LooksLikeOption(string word) =>
        word.StartsWith('-')
        && word.TrimStart('-') is [var first, ..]
        && char.IsAsciiLetter(first)
        && !word.StartsWith("---", StringComparison.Ordinal);
}
