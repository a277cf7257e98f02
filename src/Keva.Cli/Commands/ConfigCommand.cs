using System.CommandLine;
using System.CommandLine.Completions;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Node.Base.Text;
using Keva.Node.Configuration;
using Keva.Node.Configuration.Layers;
using Keva.Node.Hosting.Settings;

namespace Keva.Cli.Commands;

/// <summary><c>keva config show|check</c>: shows the settings with which a node would start, and checks whether it would start.</summary>
internal static class ConfigCommand
{
    private const string ShowDescription = """
        Prints every setting with its value, and where the value comes from. If you name a setting or a group of settings, the command
        prints only those settings, each with its description. Pass the same options as to 'keva start'.

        Example:
          keva config show --config-file ./keva.toml --node-identity host1
          keva config show raft.election-timeout
          keva config show http warnings
          keva config show --set raft.election-timeout=800ms --format json
        """;

    private const string CheckDescription = """
        Checks the settings and the certificate files, and prints all mistakes. Pass the same options as to 'keva start'.
        Exits with 2 if there is a mistake. Warnings about doubtful settings do not change the exit code.

        Example:
          keva config check --config-file ./keva.toml --node-identity host1
        """;

    /// <summary>The name of the command-line argument that selects a setting.</summary>
    public const string SettingArgument = "setting";

    public static Command Create()
    {
        var command = new Command("config", "Shows or checks the settings that a node would start with.");
        command.Subcommands.Add(CreateShow());
        command.Subcommands.Add(CreateCheck());
        return command;
    }

    private static Command CreateShow()
    {
        var names = new Argument<string[]>(SettingArgument)
        {
            Description = "a setting such as raft.election-timeout, or a group such as raft (default: all settings)",
            Arity = ArgumentArity.ZeroOrMore,
        };
        names.CompletionSources.Add(_ =>
            SettingsLoader.Load(new StartOptions()).Effective.Values.Select(value => new CompletionItem(value.Path)));
        var options = new StartOptionSet();
        var format = new OutputFormatOption();
        var show = new Command("show", ShowDescription);
        show.Arguments.Add(names);
        options.AddTo(show);
        format.AddTo(show);
        show.SetAction(parsed =>
        {
            var result = SettingsLoader.Load(options.Read(parsed));
            var all = result.Effective.Values;
            var named = parsed.GetValue(names) ?? [];
            if (named.FirstOrDefault(name => !all.Any(value => IsNamedBy(value, name))) is { } unknown)
            {
                Terminal.Error($"there is no setting '{unknown}'{NameSuggestion.Suggest(unknown, all.Select(value => value.Path))}");
                return ExitCode.Usage;
            }

            EffectiveValue[] values = [.. all.Where(value => named.Length == 0 || named.Any(name => IsNamedBy(value, name)))];
            format.Read(parsed).Print(
                values.Select(value => new SettingOutput(
                    value.Path, value.Value, value.Origin.ToString()!, string.Join(' ', SettingDescriptions.Get(value.Path)))),
                CliJson.Default.SettingOutputs,
                named.Length == 0 ? ListOf(values) : string.Join("\n\n", values.Select(Describe)));

            // Print the problems at the end, where the user sees them. 'keva restart' of every release reads the exit code.
            ConfigurationProblem[] problems = [.. result.Problems, .. AllowCheck.Run([result])];
            foreach (var problem in problems)
            {
                Terminal.Error(problem.ToString());
            }

            return problems is [] ? ExitCode.Ok : ExitCode.Usage;
        });
        return show;
    }

    private static Command CreateCheck()
    {
        var options = new StartOptionSet();
        var format = new OutputFormatOption();
        var check = new Command("check", CheckDescription);
        options.AddTo(check);
        format.AddTo(check);
        check.SetAction(parsed => Check(options.Read(parsed), format.Read(parsed)));
        return check;
    }

    private static int Check(StartOptions start, CommandOutput output)
    {
        var mistakes = SettingsLoader.Check(start);
        var nodes = mistakes.IsEmpty ? SettingsLoader.LoadEach(start) : [];
        var ofFiles = CertificateCheck.Run(nodes, TimeProvider.System)
            .Concat(BackupDirectoryCheck.Run(nodes))
            .Concat(AllowCheck.Run(nodes));
        string[] problems = [.. mistakes.Concat(ofFiles).Select(problem => problem.ToString())];
        string[] warnings = [.. nodes.SelectMany(node => SettingsWarnings.Find(node.Settings!)).Distinct(StringComparer.Ordinal)];
        foreach (var line in problems.Concat(warnings.Select(warning => $"warning: {warning}")))
        {
            Terminal.Error(line);
        }

        if (problems is [] || output.IsJson)
        {
            var hocon = start.Hocon.Where(name => !BuiltInConfiguration.TryGetProfile(name, out _));
            string[] files = start.ConfigFile is { } toml ? [toml, .. hocon] : [.. hocon];
            var verdict = warnings is [] ? "The configuration is good." : "The configuration is valid, but has warnings.";
            output.Print(
                new ConfigCheckOutput(Valid: problems is [], problems, warnings, files),
                CliJson.Default.ConfigCheckOutput,
                files is [] ? $"{verdict}\nNo configuration file was read. To check one, add --config-file keva.toml." : verdict);
        }

        return problems is [] ? ExitCode.Ok : ExitCode.Usage;
    }

    private static bool IsNamedBy(EffectiveValue value, string name) =>
        value.Path == name || value.Path.StartsWith($"{name}.", StringComparison.Ordinal);

    private static string ListOf(EffectiveValue[] values)
    {
        var width = values.Select(value => value.Path.Length).DefaultIfEmpty(0).Max();
        return string.Join('\n', values.Select(value => LineOf(value, width)));
    }

    /// <summary>Formats a setting, followed by the indented lines of its description.</summary>
    private static string Describe(EffectiveValue value) =>
        string.Join("\n  ", SettingDescriptions.Get(value.Path).Prepend(LineOf(value, width: 0)));

    private static string LineOf(EffectiveValue value, int width) => $"{value.Path.PadRight(width)} = {value.Value}  ({value.Origin})";
}
