using System.Collections.Immutable;
using System.Text;
using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Configuration.Layers;

/// <summary>
/// Provides the description of each setting, taken from the comments in <c>hocon/reference.conf</c>. No other place describes a setting, so
/// that no two descriptions can contradict each other.
/// </summary>
internal static class SettingDescriptions
{
    private static readonly Lazy<ImmutableDictionary<string, ImmutableArray<string>>> All = new(Read);

    /// <summary>The lines of the comment above a setting; empty if <c>reference.conf</c> does not contain the setting.</summary>
    public static ImmutableArray<string> Get(string path) => All.Value.GetValueOrDefault(path, []);

    private static ImmutableDictionary<string, ImmutableArray<string>> Read()
    {
        var lines = Encoding.UTF8.GetString(BuiltInConfiguration.Reference.Utf8.Span).Split('\n').Select(line => line.Trim()).ToArray();
        return SettingsIn(HoconReader.Read([BuiltInConfiguration.Reference]), [])
            .ToImmutableDictionary(setting => setting.Path, setting => CommentAbove(lines, setting.Line), StringComparer.Ordinal);
    }

    private static IEnumerable<(string Path, int Line)> SettingsIn(HoconObject group, ImmutableList<string> above) =>
        group.Fields.SelectMany(field =>
            field.Value is HoconObject inner
                ? SettingsIn(inner, above.Add(field.Key))
                : [(HoconPath.Render(above.Add(field.Key)), field.Value.Position.Line)]);

    private static ImmutableArray<string> CommentAbove(string[] lines, int line) =>
        [.. lines.Take(line - 1)
            .Reverse()
            .TakeWhile(above => above.StartsWith('#'))
            .Reverse()
            .Select(comment => comment.TrimStart('#').Trim())];
}
