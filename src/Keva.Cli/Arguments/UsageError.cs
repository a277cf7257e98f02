using System.CommandLine;
using System.CommandLine.Parsing;
using Keva.Node.Base.Text;

namespace Keva.Cli.Arguments;

/// <summary>Explains why a command line cannot be parsed, and points the user to the relevant help.</summary>
internal static class UsageError
{
    public static string Describe(ParseResult parsed, string problem)
    {
        var hasOptions = parsed.Tokens.Any(token => token.Value.StartsWith('-'));
        if (hasOptions && HelpText.IsProgram(parsed.CommandResult.Command))
        {
            return $"{problem} ('keva --help' lists the commands, and 'keva start --help' the options of a node)";
        }

        return $"{problem} ('{PathOf(parsed.CommandResult)} --help' lists the commands and options)";
    }

    /// <summary>What is wrong with the command line; null if it can be parsed.</summary>
    public static string? Validate(ParseResult parsed) => parsed.Errors.Count > 0 ? DescribeErrors(parsed) : FindEmptyPath(parsed);

    // An unset variable in a script becomes an empty word.
    private static string? FindEmptyPath(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var options = HelpText.OptionsOf(command)
            .Where(option => option.HelpName is "file" or "directory" && option.ValueType == typeof(string))
            .Select(option => (option.Name, parsed.GetResult(option)?.Tokens));
        var arguments = command.Arguments
            .Where(argument => argument.Name is "file" or "directory" or "command")
            .Select(argument => (Name: $"<{argument.Name}>", parsed.GetResult(argument)?.Tokens));
        return options.Concat(arguments).FirstOrDefault(given => given.Tokens is [{ Value: "" }, ..]).Name is { } name
            ? $"{name}: the path is empty"
            : null;
    }

    private static string DescribeErrors(ParseResult parsed)
    {
        var command = parsed.CommandResult.Command;
        var missing = command.Arguments.FirstOrDefault(argument =>
            argument.Arity.MinimumNumberOfValues > 0 && parsed.GetResult(argument) is null or { Tokens.Count: 0 });

        // Options may come before the command. If that command is misspelt, the parser does not recognise the options either.
        var unmatched = parsed.UnmatchedTokens;
        var leading = command is RootCommand ? LeadingOptions.CountWords(unmatched) : 0;
        if (unmatched.Skip(leading).Concat(unmatched).FirstOrDefault() is { } unknown)
        {
            var names = HelpText.OptionsOf(command).Select(option => option.Name).Concat(command.Subcommands.Select(sub => sub.Name));
            return $"there is no command or option '{unknown}'{NameSuggestion.Suggest(unknown.Split('=')[0], names)}";
        }

        if (missing is not null)
        {
            return $"'{PathOf(parsed.CommandResult)}' needs a {missing.Name}";
        }

        return command.Subcommands.Count > 0 && command.Action is null
            ? $"'{PathOf(parsed.CommandResult)}' needs a command: {string.Join(", ", command.Subcommands.Select(sub => sub.Name))}"
            : DescribeInvalidValue(parsed.Errors[0]) ?? parsed.Errors[0].Message.TrimEnd('.');
    }

    // The parser's own sentence for such a value names a .NET type.
    private static string? DescribeInvalidValue(ParseError error)
    {
        var (name, type) = error.SymbolResult switch
        {
            OptionResult result => (result.Option.Name, result.Option.ValueType),
            ArgumentResult { Parent: OptionResult result } => (result.Option.Name, result.Option.ValueType),
            ArgumentResult result => ($"the {result.Argument.Name}", result.Argument.ValueType),
            _ => ("", typeof(void)),
        };
        var isNumber = Type.GetTypeCode(Nullable.GetUnderlyingType(type) ?? type) is TypeCode.Int32 or TypeCode.Int64;
        return isNumber && error.SymbolResult is { Tokens: [var token] } && error.Message.Contains("System.", StringComparison.Ordinal)
            ? $"{name} must be a whole number, not '{token.Value}'"
            : null;
    }

    private static string PathOf(SymbolResult result)
    {
        var names = new List<string>();
        for (var current = result; current is not null; current = current.Parent)
        {
            if (current is CommandResult command)
            {
                names.Add(command.Command is RootCommand ? "keva" : command.Command.Name);
            }
        }

        names.Reverse();
        return string.Join(' ', names);
    }
}
