using System.Collections;
using System.CommandLine;
using System.CommandLine.Help;
using System.Globalization;
using System.Text;

namespace Keva.Cli.Arguments;

/// <summary>
/// Formats the help of a command. Lists of commands show only the first sentence of each command's description. If a description has a line
/// "Example:", the lines after it are commands that can be run exactly as written.
/// </summary>
internal static class HelpText
{
    private const string ExampleHeading = "Example:";
    private const int Indent = 2;
    private const int MaxLabelWidth = 34;

    /// <summary>The first sentence of a command's description, without its full stop.</summary>
    public static string SummaryOf(Symbol symbol)
    {
        var text = ParagraphsOf(symbol).FirstOrDefault("");
        var end = text.IndexOf(". ", StringComparison.Ordinal);
        return (end < 0 ? text : text[..end]).TrimEnd('.');
    }

    /// <summary>The examples in a command's description.</summary>
    public static IReadOnlyList<string> ExamplesOf(Command command)
    {
        var lines = (command.Description ?? "").ReplaceLineEndings("\n").Split('\n');
        return [.. lines.SkipWhile(line => line != ExampleHeading).Skip(1).Select(line => line.Trim()).Where(line => line.Length > 0)];
    }

    public static string Format(Command command, int width)
    {
        var text = new StringBuilder();
        foreach (var paragraph in ParagraphsOf(command))
        {
            AppendParagraph(text, paragraph, width);
        }

        if (IsProgram(command))
        {
            AppendRows(text, FirstSteps.Heading, FirstSteps.Commands, width);
        }

        text.Append('\n').Append(UsageOf(command)).Append('\n');
        var maxNameLength = command.Subcommands.Select(sub => sub.Name.Length).DefaultIfEmpty().Max();
        foreach (var (heading, commands) in CommandGroups.GroupsOf(command))
        {
            AppendRows(text, heading, [.. commands.Select(sub => (sub.Name.PadRight(maxNameLength), SummaryOf(sub)))], width);
        }

        AppendRows(text, "Arguments", [.. command.Arguments.Select(argument => ($"<{argument.Name}>", argument.Description ?? ""))], width);
        AppendRows(text, "Options", [.. ListedOptionsOf(command).Select(option => (LabelOf(option), TextOf(option)))], width);
        if (ExamplesOf(command) is { Count: > 0 } examples)
        {
            text.Append("\nExamples:\n");
            foreach (var example in examples)
            {
                text.Append(' ', Indent).Append(example).Append('\n');
            }
        }

        if (IsProgram(command))
        {
            AppendParagraph(text, FirstSteps.FurtherHelp, width);
        }

        return text.ToString().Trim('\n');
    }

    /// <summary>Whether this is <c>keva</c> itself. The root of <c>keva shell</c> has no action.</summary>
    public static bool IsProgram(Command command) => command is RootCommand { Action: not null };

    /// <summary>The options of a command and those that it inherits from its parents.</summary>
    public static IEnumerable<Option> OptionsOf(Command command) => command.Options
        .Concat(ParentsOf(command).SelectMany(parent => parent.Options).Where(option => option.Recursive))
        .Where(option => !option.Hidden);

    /// <summary>
    /// Returns the command's full name as the user types it: the program's name, the parent commands, and the command itself.
    /// </summary>
    public static string PathOf(Command command) => string.Join(
        ' ', ParentsOf(command).Reverse().Append(command).Select(part => part is RootCommand ? "keva" : part.Name));

    /// <summary>The program also takes the options of <c>keva start</c>, but only the help of that command lists them.</summary>
    private static IEnumerable<Option> ListedOptionsOf(Command command) =>
        OptionsOf(command).Where(option => !IsProgram(command) || option is HelpOption or VersionOption);

    private static IEnumerable<Command> ParentsOf(Command command)
    {
        for (var parent = command.Parents.OfType<Command>().FirstOrDefault();
            parent is not null;
            parent = parent.Parents.OfType<Command>().FirstOrDefault())
        {
            yield return parent;
        }
    }

    private static IEnumerable<string> ParagraphsOf(Symbol symbol)
    {
        var text = (symbol.Description ?? "").ReplaceLineEndings("\n");
        var examples = text.IndexOf("\n" + ExampleHeading, StringComparison.Ordinal);
        return (examples < 0 ? text : text[..examples])
            .Split("\n\n", StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(paragraph => paragraph.Replace('\n', ' '));
    }

    private static string UsageOf(Command command)
    {
        var parts = new List<string> { PathOf(command) };
        if (command.Subcommands.Count > 0)
        {
            parts.Add(command.Action is null ? "<command>" : "[<command>]");
        }

        parts.AddRange(command.Arguments.Select(argument =>
            argument.Arity.MinimumNumberOfValues == 0 ? $"[<{argument.Name}>]" : $"<{argument.Name}>"));
        parts.Add("[options]");
        return "Usage: " + string.Join(' ', parts);
    }

    private static string LabelOf(Option option)
    {
        // Single-dash aliases such as -help and -address exist for people who are used to Serf's CLI. The help omits them to keep the lists
        // of options short.
        var names = option.Name.StartsWith("--", StringComparison.Ordinal)
            ? option.Aliases.Where(alias => alias.Length == 2 && alias[0] == '-' && char.IsAsciiLetter(alias[1])).Append(option.Name)
            : [option.Name];
        var label = string.Join(", ", names);
        return option is HelpOption || option.ValueType == typeof(bool) || option.Arity.MaximumNumberOfValues == 0
            ? label
            : $"{label} <{option.HelpName ?? option.Name.TrimStart('-')}>";
    }

    private static string TextOf(Option option)
    {
        var value = option is { HasDefaultValue: true } and not HelpOption and not VersionOption ? option.GetDefaultValue() : null;
        var text = value switch
        {
            null or false or "" => "",
            true => "true",
            IEnumerable and not string => "",
            _ => string.Create(CultureInfo.InvariantCulture, $"{value}"),
        };
        return option.Description + (text.Length > 0 ? $" (default: {text})" : "") + (option.Required ? " (required)" : "");
    }

    private static void AppendParagraph(StringBuilder text, string paragraph, int width) =>
        text.Append('\n').AppendJoin('\n', Wrap(paragraph, width)).Append('\n');

    private static void AppendRows(StringBuilder text, string heading, IReadOnlyList<(string Label, string Text)> rows, int width)
    {
        if (rows.Count == 0)
        {
            return;
        }

        text.Append('\n').Append(heading).Append(":\n");
        var column = Indent + Math.Min(MaxLabelWidth, rows.Max(row => row.Label.Length)) + Indent;
        foreach (var (label, description) in rows)
        {
            text.Append(' ', Indent).Append(label);
            var at = Indent + label.Length;
            foreach (var line in Wrap(description, width - column))
            {
                if (at >= column)
                {
                    text.Append('\n');
                    at = 0;
                }

                text.Append(' ', column - at).Append(line);
                at = int.MaxValue;
            }

            text.Append('\n');
        }
    }

    private static IEnumerable<string> Wrap(string text, int width)
    {
        var line = new StringBuilder();
        foreach (var word in text.Split(' '))
        {
            if (line.Length > 0 && line.Length + 1 + word.Length > Math.Max(width, 20))
            {
                yield return line.ToString();
                line.Clear();
            }

            line.Append(line.Length > 0 ? " " : "").Append(word);
        }

        yield return line.ToString();
    }
}
