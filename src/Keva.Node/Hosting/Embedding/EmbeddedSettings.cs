using System.Collections;
using Keva.Node.Configuration;
using Keva.Node.Hosting.Settings;
using Microsoft.Extensions.Configuration;

namespace Keva.Node.Hosting.Embedding;

/// <summary>Loads the settings that an application's options describe.</summary>
internal static class EmbeddedSettings
{
    private const string Section = "Keva";

    private static readonly string[] ClientSettings = ["Addresses", "Token", "TokenFile", "AuthorityFile", "Timeout", "DiscoverMembers"];

    /// <exception cref="KevaConfigurationException">The options are invalid.</exception>
    public static NodeSettings Load(StartOptions options)
    {
        var result = SettingsLoader.Load(WithVariables(options, Environment.GetEnvironmentVariables()));
        return result.Settings ?? throw new KevaConfigurationException(string.Join(Environment.NewLine, result.Problems));
    }

    /// <summary>Adds the variables of the process, unless the options have variables of their own.</summary>
    public static StartOptions WithVariables(StartOptions options, IDictionary variables) => options.HasEnvironment
        ? options
        : options with
        {
            Environment = variables.Keys.Cast<string>()
                .Where(name => !IsApplicationVariable(name))
                .ToDictionary(name => name, name => (string?)variables[name] ?? "", StringComparer.Ordinal),
        };

    /// <summary>
    /// Finds keys in the application's configuration that look like settings of the node, such as <c>Keva:Security:Tokens</c>, but that
    /// have not reached the node.
    /// </summary>
    public static IEnumerable<(string Key, string Path)> FindIgnored(IConfiguration configuration, StartOptions options)
    {
        var defaults = SettingsLoader.Load(WithVariables(options, Environment.GetEnvironmentVariables())).Effective.Values
            .Where(value => value.Origin.Kind == OriginKind.Reference)
            .ToLookup(value => LettersOf(Section + value.Path), value => value.Path, StringComparer.OrdinalIgnoreCase);
        return configuration.GetSection(Section).AsEnumerable()
            .Where(setting => !string.IsNullOrEmpty(setting.Value))
            .SelectMany(setting => defaults[LettersOf(setting.Key)].Select(path => (setting.Key, path)));
    }

    private static string LettersOf(string name) => string.Concat(name.Where(char.IsAsciiLetterOrDigit));

    // The client reads the section Keva, too: Keva__Token, or Keva__orders__Token. Every setting of a node is in a group.
    private static bool IsApplicationVariable(string variable) => variable.Split("__") switch
    {
        [var first, ..] when !first.Equals(Section, StringComparison.OrdinalIgnoreCase) => false,
        [_, _] => true,
        [_, var second, var third, ..] => IsClientSetting(second) || (IsClientSetting(third) && !IsGroup(second)),
        _ => false,
    };

    private static bool IsClientSetting(string name) => ClientSettings.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static bool IsGroup(string name) => SettingsLoader.Load(new StartOptions()).Effective.Values
        .Any(value => value.Path.StartsWith(name + ".", StringComparison.OrdinalIgnoreCase));
}
