using Keva.Cli.Commands.Shell;

namespace Keva.Cli.Commands.Restarts;

/// <summary>How systemd starts the node.</summary>
/// <param name="UnitPath">The file keva.service.</param>
/// <param name="Program">The path of the program.</param>
/// <param name="Options">The options of <c>keva start</c>.</param>
/// <param name="Variables">The node's environment, without the variables for the .NET runtime.</param>
/// <param name="WorkingDirectory">The current directory of the node's process.</param>
internal sealed record ServiceDescription(
    string UnitPath, string Program, string[] Options, IReadOnlyDictionary<string, string> Variables, string WorkingDirectory)
{
    /// <summary>The properties that <see cref="Parse"/> reads.</summary>
    public const string Properties = "FragmentPath,ExecStart,Environment,EnvironmentFiles,WorkingDirectory";

    /// <param name="shown">The output of <c>systemctl show</c>.</param>
    /// <param name="readFile">Returns a file's text; null if there is no such file.</param>
    /// <exception cref="InputException">The service is not installed.</exception>
    public static ServiceDescription Parse(string shown, Func<string, string?> readFile)
    {
        var properties = Assignments(shown.Split('\n')).ToLookup(pair => pair.Name, pair => pair.Value, StringComparer.Ordinal);
        var variables = VariablesOf(properties, readFile);

        // The format is "{ path=PROGRAM ; argv[]=PROGRAM ARGUMENT… ; ignore_errors=…".
        if (properties["ExecStart"].FirstOrDefault("").Split(" ; ") is not [var path, var command, ..])
        {
            throw new InputException("this machine has no service keva; install the node first");
        }

        var arguments = command.Split(' ').Skip(1).SelectMany(word => Expand(word, variables)).ToArray();
        return new ServiceDescription(
            properties["FragmentPath"].First(),
            path["{ path=".Length..],
            arguments is ["start", .. var options] ? options : arguments,
            variables,
            properties["WorkingDirectory"].FirstOrDefault() is ['/', ..] directory ? directory : "/");
    }

    // Files override Environment=, and later files override earlier ones (systemd.exec(5)).
    private static Dictionary<string, string> VariablesOf(ILookup<string, string> properties, Func<string, string?> readFile)
    {
        var ofUnit = Assignments(properties["Environment"].SelectMany(list => ShellWords.Split(list).Words));
        var lines = properties["EnvironmentFiles"]
            .SelectMany(file => (readFile(file.Split(" (ignore_errors=")[0]) ?? "").Split('\n', StringSplitOptions.TrimEntries))
            .Where(line => line is not ['#' or ';', ..]);
        var ofFiles = Assignments(lines).Select(pair => (Name: pair.Name.TrimEnd(), Value: Unquote(pair.Value.TrimStart())));

        // Root must not unpack libraries into the node's cache directory: the node could neither read nor replace them.
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in ofUnit.Concat(ofFiles).Where(pair => !pair.Name.StartsWith("DOTNET_", StringComparison.Ordinal)))
        {
            variables[name] = value;
        }

        return variables;
    }

    private static IEnumerable<(string Name, string Value)> Assignments(IEnumerable<string> lines) =>
        lines.Select(line => line.Split('=', 2)).Where(parts => parts is [[_, ..], _]).Select(parts => (parts[0], parts[1]));

    private static string Unquote(string value) => value is ['"' or '\'', ..] ? string.Concat(ShellWords.Split(value).Words) : value;

    // As in systemd.service(5), $NAME as a word of its own gives any number of words, and ${NAME} stays within its word.
    private static IEnumerable<string> Expand(string word, Dictionary<string, string> variables) => word is ['$', not ('{' or '$'), ..]
        ? ShellWords.Split(variables.GetValueOrDefault(word[1..], "")).Words
        : [variables.Aggregate(word, (text, variable) => text.Replace($"${{{variable.Key}}}", variable.Value, StringComparison.Ordinal))];
}
