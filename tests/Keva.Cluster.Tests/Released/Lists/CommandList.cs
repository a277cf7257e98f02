using System.Collections;
using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;
using System.Globalization;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The commands of the program with their arguments and options, as the program itself parses them.</summary>
internal static class CommandList
{
    public static IEnumerable<string> Of(RootCommand root) => LinesOf(root, "keva", []);

    /// <param name="command">The command.</param>
    /// <param name="path">How it is typed.</param>
    /// <param name="inherited">Options inherited from parent commands. The help option of all commands is listed only once.</param>
    private static IEnumerable<string> LinesOf(Command command, string path, IReadOnlyList<Option> inherited)
    {
        yield return path;
        if (command.Action is null)
        {
            yield return $"{path} needs a command";
        }

        var form = path;
        foreach (var argument in command.Arguments)
        {
            yield return form += $" <{argument.Name}>";
            if (argument.Arity.MinimumNumberOfValues > 0)
            {
                yield return $"{path} needs <{argument.Name}>";
            }
        }

        Option[] options = [.. inherited, .. command.Options];
        foreach (var line in options.SelectMany(OfOption))
        {
            yield return $"{path} {line}";
        }

        foreach (var line in command.Subcommands.SelectMany(sub =>
            LinesOf(sub, $"{path} {sub.Name}", [.. options.Where(option => option is { Recursive: true } and not HelpOption)])))
        {
            yield return line;
        }
    }

    private static IEnumerable<string> OfOption(Option option)
    {
        var isFlag = option.ValueType == typeof(bool) || option.Arity.MaximumNumberOfValues == 0;
        string[] words = isFlag ? [] : [.. option.GetCompletions(CompletionContext.Empty).Select(word => " " + word.Label)];
        foreach (var name in option.Aliases.Prepend(option.Name))
        {
            foreach (var value in words is [] ? [isFlag ? "" : option.ValueType == typeof(int) ? " <number>" : " <text>"] : words)
            {
                yield return name + value;
            }
        }

        if (option.Arity.MaximumNumberOfValues > 1)
        {
            yield return $"{option.Name} may be repeated";
        }

        if (option.Required)
        {
            yield return $"needs {option.Name}";
        }

        if (option is { HasDefaultValue: true, Action: null }
            && option.GetDefaultValue() is { } standard and not false and (string or not IEnumerable))
        {
            yield return string.Create(
                CultureInfo.InvariantCulture, $"{option.Name} is {(standard is true ? "true" : standard)} if it is not given");
        }
    }
}
