using System.Collections.Immutable;
using Keva.Node.Base.Text;
using Keva.Node.Configuration.KevaToml;
using Keva.Raft;

namespace Keva.Node.Configuration.Layers;

/// <summary>
/// Holds the merged settings and gives them to the classes that use them. If no class asks for a setting, that setting is reported to the
/// user as unknown.
/// </summary>
internal sealed class SettingsBinder
{
    /// <summary>The maximum number of problems that are reported. If there are more, a final line says so.</summary>
    public const int MaxProblems = 100;

    private readonly Dictionary<string, SettingValue> values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SettingValue> emptied = new(StringComparer.Ordinal);
    private readonly SortedSet<string> known = new(StringComparer.Ordinal);
    private readonly HashSet<string> secrets = new(StringComparer.Ordinal);
    private readonly List<ConfigurationProblem> problems;

    /// <param name="layers">The settings of all layers. If a path appears more than once, the last value counts.</param>
    /// <param name="problems">The list to which problems are added.</param>
    public SettingsBinder(IEnumerable<SettingValue> layers, List<ConfigurationProblem> problems)
    {
        this.problems = problems;
        foreach (var value in layers)
        {
            if (value.IsEmptyVariable && values.ContainsKey(value.Path))
            {
                emptied[value.Path] = value;
            }
            else
            {
                values[value.Path] = value;
                emptied.Remove(value.Path);
            }
        }
    }

    public SettingsSection Section(string name) => new(this, name);

    /// <summary>Returns the value of a setting. Each setting must have a default in reference.conf.</summary>
    public SettingValue Take(string path)
    {
        known.Add(path);
        Invariant.Check(values.ContainsKey(path), $"reference.conf has a default for {path}");
        return values[path];
    }

    /// <summary>Like <see cref="Take"/>, for a setting that allows an empty value.</summary>
    public SettingValue TakeText(string path)
    {
        if (this.emptied.TryGetValue(path, out var emptied))
        {
            values[path] = emptied;
        }

        return Take(path);
    }

    /// <summary>Like <see cref="TakeText"/>, for a value that must not be shown to anybody.</summary>
    public SettingValue TakeSecret(string path)
    {
        secrets.Add(path);
        return TakeText(path);
    }

    /// <summary>Returns all settings whose path is below <paramref name="group"/>. The caller checks their names.</summary>
    public ImmutableArray<SettingValue> TakeAll(string group)
    {
        var inGroup = values.Values.Where(value => value.Path.StartsWith(group + ".", StringComparison.Ordinal))
            .OrderBy(value => value.Path, StringComparer.Ordinal)
            .ToImmutableArray();
        known.UnionWith(inGroup.Select(value => value.Path));
        return inGroup;
    }

    public void Report(SettingValue value, string message) => problems.Add(new ConfigurationProblem(value.Origin, message));

    /// <summary>Reports all settings that no class has asked for.</summary>
    public void ReportUnknown()
    {
        foreach (var value in values.Values.Where(value => !known.Contains(value.Path)).OrderBy(value => value.Origin.Kind))
        {
            // Searching for similar names takes time, so skip the search for problems that will not be reported anyway.
            if (problems.Count > MaxProblems)
            {
                break;
            }

            if (!IsGroup(value.Path))
            {
                ReportUnknown(value);
            }
            else if (!string.Equals(value.NotSimple, "an object", StringComparison.Ordinal))
            {
                Report(value, $"'{value.WrittenAs}' is a group of settings and cannot have a value of its own");
            }
        }
    }

    private void ReportUnknown(SettingValue value)
    {
        var parent = known.FirstOrDefault(known => value.Path.StartsWith(known + ".", StringComparison.Ordinal));
        Report(value, parent is not null
            ? $"unknown setting '{value.WrittenAs}': {parent} is a setting itself, not a group"
            : $"unknown setting '{value.WrittenAs}'{NameSuggestion.Suggest(value.WrittenAs, Spellings(value))}");
    }

    /// <summary>The values of all known settings, for <c>keva config show</c>.</summary>
    public ImmutableArray<EffectiveValue> Effective() =>
        [.. known.Select(path => new EffectiveValue(path, Redact(path), values[path].Origin))];

    private string Redact(string path) =>
        secrets.Contains(path) && values[path].Text.Length > 0 ? "(secret)" : values[path].Text;

    private bool IsGroup(string path) => known.Any(known => known.StartsWith(path + ".", StringComparison.Ordinal));

    /// <summary>
    /// The names of all known settings, spelled as the source of <paramref name="value"/> spells them. For example, if the value came from
    /// the environment, these are names of environment variables.
    /// </summary>
    private IEnumerable<string> Spellings(SettingValue value) => value.Origin.Kind switch
    {
        OriginKind.Environment => known.Select(EnvironmentLayer.NameOf),
        OriginKind.Toml => KevaTomlReader.SettingSpellings(known),
        _ => known,
    };
}
