using System.Collections.Immutable;
using Keva.Cli.Commands.Shell;
using Keva.Cli.Printing;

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
    public const string Properties = "FragmentPath,ExecStart,Environment,EnvironmentFiles,WorkingDirectory,StateDirectory,"
        + "User,Group,SupplementaryGroups,DynamicUser,ProtectHome,PrivateTmp,BindPaths,BindReadOnlyPaths";

    /// <summary>Null for root, and for a user that exists only while the node runs.</summary>
    public string? User { get; init; }

    /// <summary>Null for the user's own group.</summary>
    public string? Group { get; init; }

    public string[] SupplementaryGroups { get; init; } = [];

    /// <summary>The node's variables for the .NET runtime. Only a process of <see cref="User"/> may get them.</summary>
    public IReadOnlyDictionary<string, string> RuntimeVariables { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>Before each start, systemd gives these directories to the user.</summary>
    public string[] StateDirectories { get; init; } = [];

    /// <summary>The directories that look empty to the node, each with the directive that hides it.</summary>
    public (string Directory, string Directive)[] Hidden { get; init; } = [];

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
        var isDynamic = properties["DynamicUser"].Contains("yes", StringComparer.Ordinal);

        // Root must not unpack libraries into the node's cache directory: the node could neither read nor replace them.
        var isForRuntime = variables.ToLookup(pair => pair.Key.StartsWith("DOTNET_", StringComparison.Ordinal));
        return new ServiceDescription(
            properties["FragmentPath"].First(),
            path["{ path=".Length..],
            arguments is ["start", .. var options] ? options : arguments,
            isForRuntime[false].ToDictionary(StringComparer.Ordinal),
            properties["WorkingDirectory"].FirstOrDefault() is ['/', ..] directory ? directory : "/")
        {
            User = isDynamic ? null : WordsOf(properties, "User").FirstOrDefault(),
            Group = WordsOf(properties, "Group").FirstOrDefault(),
            SupplementaryGroups = WordsOf(properties, "SupplementaryGroups"),
            RuntimeVariables = isForRuntime[true].ToDictionary(StringComparer.Ordinal),
            StateDirectories = [.. WordsOf(properties, "StateDirectory").Select(name => $"/var/lib/{name}")],
            Hidden = [.. HiddenBy(properties)],
        };
    }

    private static string[] WordsOf(ILookup<string, string> properties, string name) =>
        [.. properties[name].SelectMany(list => list.Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    private static IEnumerable<(string Directory, string Directive)> HiddenBy(ILookup<string, string> properties)
    {
        // A bind mount can make a part of a hidden directory visible again.
        if (WordsOf(properties, "BindPaths").Length > 0 || WordsOf(properties, "BindReadOnlyPaths").Length > 0)
        {
            yield break;
        }

        if (WordsOf(properties, "ProtectHome") is ["yes" or "tmpfs"])
        {
            yield return ("/home", "ProtectHome");
            yield return ("/root", "ProtectHome");
            yield return ("/run/user", "ProtectHome");
        }

        if (WordsOf(properties, "PrivateTmp") is ["yes"])
        {
            yield return ("/tmp", "PrivateTmp");
            yield return ("/var/tmp", "PrivateTmp");
        }
    }

    // Files override Environment=, and later files override earlier ones (systemd.exec(5)).
    private static Dictionary<string, string> VariablesOf(ILookup<string, string> properties, Func<string, string?> readFile)
    {
        var ofUnit = Assignments(properties["Environment"].SelectMany(list => ShellWords.Split(list).Words));
        var lines = properties["EnvironmentFiles"]
            .SelectMany(file => (readFile(file.Split(" (ignore_errors=")[0]) ?? "").Split('\n', StringSplitOptions.TrimEntries))
            .Where(line => line is not ['#' or ';', ..]);
        var ofFiles = Assignments(lines).Select(pair => (Name: pair.Name.TrimEnd(), Value: Unquote(pair.Value.TrimStart())));

        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in ofUnit.Concat(ofFiles))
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
