using System.CommandLine;

namespace Keva.Cli.Printing;

/// <summary>The format in which results are printed.</summary>
internal enum OutputFormat
{
    /// <summary>A table, for display on a terminal.</summary>
    Table,

    /// <summary>Plain lines that both people and scripts can read, for output to a pipe.</summary>
    Text,

    /// <summary>JSON, for programs.</summary>
    Json,
}

/// <summary>The <c>--format</c> option. It also works with one dash, as in the serf command.</summary>
internal sealed class OutputFormatOption
{
    private static readonly (string Name, OutputFormat Format)[] Formats =
        [("table", OutputFormat.Table), ("text", OutputFormat.Text), ("json", OutputFormat.Json)];

    private readonly Option<string?> option;

    /// <param name="recursive">Whether subcommands have the option, too.</param>
    public OutputFormatOption(bool recursive = false)
    {
        option = new Option<string?>("--format", "-format")
        {
            Description = "table, text or json (default: table on a terminal, text in a pipe)",
            HelpName = "table|text|json",
            Recursive = recursive,
        };
        option.CompletionSources.Add([.. Formats.Select(format => format.Name)]);
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && Formats.All(format => format.Name != token.Value))
            {
                result.AddError($"--format must be table, text or json, not '{token.Value}'");
            }
        });
    }

    public void AddTo(Command command) => command.Options.Add(option);

    public CommandOutput Read(ParseResult parsed)
    {
        var usual = Console.IsOutputRedirected ? OutputFormat.Text : OutputFormat.Table;
        return new(parsed.GetValue(option) is { } name ? Formats.First(format => format.Name == name).Format : usual);
    }
}
