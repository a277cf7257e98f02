using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The settings that <c>keva config show</c> reports, for each way of setting them.</summary>
internal static partial class SettingList
{
    private const string RefusedByAll = "-1";

    private static readonly string[] Profiles = ["local", "lan", "wan"];

    private static readonly string[] NodesInFile =
    [
        "[cluster]", "name = 'other'",
        "[[node]]", "identity = 'host1'", "address = '127.0.0.1'", "keva_port = '3700'", "user_port = 3800", "wait_time = '0.8'",
    ];

    /// <summary>Each setting with its default, its environment variable and its form in keva.toml, plus the available profiles.</summary>
    public static async Task<IReadOnlyList<string>> CurrentAsync()
    {
        var defaults = (await ShowAsync([])).Where(IsTunable).ToArray();
        var inFile = InFileAsync(defaults);
        var inEnvironment = RefuseAllAsync(defaults);
        var profiles = KevaProcess.RunAsync(["config", "check", .. Profiles.SelectMany(profile => new[] { "--hocon", profile })]);
        return
        [
            .. defaults.Select(setting => $"{setting.Path} = {(setting.Value.Length > 0 ? setting.Value : "\"\"")}"),
            .. (await inEnvironment).Values.Select(setting => $"{setting.Path}: {setting.Origin}"),
            .. await inFile,
            .. (await profiles).ExitCode == 0 ? Profiles.Select(profile => $"--hocon {profile}") : [],
        ];
    }

    /// <summary>The minimum, maximum and allowed words of each setting, in the format of <c>--set</c>.</summary>
    public static async Task<IReadOnlyList<string>> ValuesAsync()
    {
        var refused = await RefuseAllAsync((await ShowAsync([])).Where(IsTunable));
        return
        [
            .. from setting in refused.Values
               from error in refused.Errors // None for a setting that takes any text.
               where error.Contains($"{setting.Origin}:", StringComparison.Ordinal)
               let rule = Rule().Match(error)
               where rule.Success
               from value in new[] { rule.Groups["first"].Value, rule.Groups["last"].Value }
               select $"{setting.Path}={value}",
        ];
    }

    /// <summary>The errors that the program reports for these settings.</summary>
    public static async Task<IReadOnlyList<string>> ProblemsWithAsync(IEnumerable<string> values)
    {
        // The program checks combinations of settings only if each setting is valid. One invalid setting suppresses those checks.
        const string Bad = "no.such-setting=1";
        var checkedValues = await KevaProcess.RunAsync(
            ["config", "check", .. values.Append(Bad).SelectMany(value => new[] { "--set", value })]);
        Assert.Contains(checkedValues.ErrorLines, line => line.Contains("no.such-setting", StringComparison.Ordinal));
        return [.. checkedValues.ErrorLines.Where(line => !line.Contains("no.such-setting", StringComparison.Ordinal))];
    }

    /// <summary>
    /// Gives each setting an invalid value through its environment variable. The error messages then name the valid values.
    /// </summary>
    private static async Task<(IReadOnlyList<Setting> Values, string[] Errors)> RefuseAllAsync(IEnumerable<Setting> settings)
    {
        var variables = settings.ToDictionary(
            setting => "KEVA__" + setting.Path.Replace(".", "__", StringComparison.Ordinal).Replace('-', '_').ToUpperInvariant(),
            _ => RefusedByAll,
            StringComparer.Ordinal);
        var shown = await KevaProcess.RunAsync(["config", "show", "--format", "json"], environment: variables);
        return ([.. Read(shown).Where(setting => variables.ContainsKey(setting.Origin.Split(' ')[^1]))], shown.ErrorLines);
    }

    /// <summary>Every key of keva.toml, and the setting that it controls.</summary>
    private static async Task<IEnumerable<string>> InFileAsync(IEnumerable<Setting> settings)
    {
        var http = settings.Where(setting => setting.Path.StartsWith("http.", StringComparison.Ordinal));
        string[] lines =
        [
            .. NodesInFile,
            "[http]",
            .. http.Select(setting => $"{setting.Path["http.".Length..].Replace('-', '_')} = '{setting.Value}'"),
        ];
        using var directory = new TemporaryDirectory();
        var shown = await KevaProcess.RunAsync(
            ["config", "show", "--format", "json", "--config-file", directory.WriteFile("keva.toml", string.Join('\n', lines))]);
        var isTaken = (int line) =>
            !shown.Errors.Contains(string.Create(CultureInfo.InvariantCulture, $"keva.toml:{line}:"), StringComparison.Ordinal);
        return
        [
            .. from line in Enumerable.Range(1, lines.Length)
               where !lines[line - 1].StartsWith('[') && isTaken(line)
               select $"keva.toml: {lines.Take(line).Last(above => above.StartsWith('['))} {lines[line - 1]}",
            .. from setting in Read(shown)
               where setting.Origin.Contains("keva.toml:", StringComparison.Ordinal)
               select $"keva.toml sets {setting.Path} = {setting.Value}",
        ];
    }

    private static async Task<IReadOnlyList<Setting>> ShowAsync(string[] options) =>
        Read(await KevaProcess.RunAsync(["config", "show", "--format", "json", .. options]));

    private static IReadOnlyList<Setting> Read(ProgramResult shown) =>
        JsonSerializer.Deserialize<Setting[]>(shown.Output, JsonSerializerOptions.Web) ?? throw new InvalidOperationException(shown.Errors);

    /// <summary>The node's identity and addresses come from options and cannot be set by path.</summary>
    private static bool IsTunable(Setting setting) => !setting.Path.StartsWith("node.", StringComparison.Ordinal);

    [GeneratedRegex(
        @"must be (from )?(?<first>\w[\w.]*) (to|or) (?<last>\w[\w.]*); it is",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        1000)]
    private static partial Regex Rule();

    private sealed record Setting(string Path, string Value, string Origin);
}
