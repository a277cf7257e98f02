using System.Diagnostics.CodeAnalysis;
using Keva.Node.Configuration.Hocon;

namespace Keva.Node.Configuration.Layers;

/// <summary>Reads the settings in reference.conf and in the files given with <c>--hocon</c>.</summary>
internal static class HoconLayer
{
    /// <summary>
    /// The maximum number of characters that the paths of all settings may have together. Each path repeats the names of all sections that
    /// enclose the setting. Without this limit, a section with a long name and many settings would take memory that grows with the square
    /// of the file's length.
    /// </summary>
    private const int MaxPathCharacters = 16 * 1024 * 1024;

    /// <summary>
    /// Merges the given files over the defaults. The result lists the plain defaults first and the merged values after them. This way, each
    /// setting has a value even if a file erases a whole section (<c>raft = null</c>).
    /// </summary>
    public static IEnumerable<SettingValue> Read(StartOptions options, List<ConfigurationProblem> problems)
    {
        var settings = Flatten(HoconReader.Read([BuiltInConfiguration.Reference]));
        var sources = new List<HoconSource> { BuiltInConfiguration.Reference };
        foreach (var name in options.Hocon)
        {
            if (Open(name, problems) is { } source)
            {
                sources.Add(source);
            }
        }

        if (sources.Count == 1)
        {
            return settings;
        }

        try
        {
            return settings.Concat(Read(sources, options.Environment));
        }
        catch (ConfigurationSyntaxException malformed)
        {
            problems.Add(new ConfigurationProblem(OriginOf(malformed.Position), malformed.Problem));
            return settings;
        }
    }

    /// <summary>
    /// Makes an empty environment variable count as not set, except for settings that allow an empty value. To do so, this method reads the
    /// files twice: once with the empty variables and once without them. A setting that allows an empty value gets the value that was read
    /// with these variables. Every other setting gets the value that was read without them.
    /// </summary>
    private static List<SettingValue> Read(List<HoconSource> sources, IReadOnlyDictionary<string, string> environment)
    {
        var withText = environment.Where(variable => variable.Value.Length > 0).ToDictionary(StringComparer.Ordinal);
        if (withText.Count == environment.Count || !TryReadValues(sources, withText, out var settings))
        {
            return ReadValues(sources, environment);
        }

        if (TryReadValues(sources, environment, out var all))
        {
            var texts = settings.ToDictionary(value => value.Path, value => value.Text, StringComparer.Ordinal);
            settings.AddRange(all
                .Where(value => value is { NotSimple: null, Text: "" } && texts.TryGetValue(value.Path, out var text) && text.Length > 0)
                .Select(value => value with { IsEmptyVariable = true }));
        }

        return settings;
    }

    private static bool TryReadValues(
        List<HoconSource> sources, IReadOnlyDictionary<string, string> environment, [NotNullWhen(true)] out List<SettingValue>? values)
    {
        try
        {
            values = ReadValues(sources, environment);
            return true;
        }
        catch (ConfigurationSyntaxException)
        {
            values = null;
            return false;
        }
    }

    private static List<SettingValue> ReadValues(List<HoconSource> sources, IReadOnlyDictionary<string, string> environment) =>
        Flatten(HoconReader.Read(sources, new HoconReaderOptions { Environment = environment, Includes = ConfigurationFile.ReadInclude }));

    private static HoconSource? Open(string name, List<ConfigurationProblem> problems)
    {
        if (BuiltInConfiguration.TryGetProfile(name, out var profile))
        {
            return profile;
        }

        try
        {
            return ConfigurationFile.ReadHocon(name);
        }
        catch (IOException failure)
        {
            problems.Add(new ConfigurationProblem(
                new ConfigurationOrigin(OriginKind.CommandLine, $"--hocon {name}"),
                $"{failure.Message}; give a file, or a profile: {string.Join(", ", BuiltInConfiguration.ProfileNames)}"));
            return null;
        }
    }

    private static List<SettingValue> Flatten(HoconObject root)
    {
        var settings = new List<SettingValue>();
        var charactersLeft = MaxPathCharacters;
        Flatten(root, [], settings, ref charactersLeft);
        return settings;
    }

    private static void Flatten(HoconObject obj, List<string> path, List<SettingValue> settings, ref int charactersLeft)
    {
        foreach (var (key, value) in obj.Fields)
        {
            path.Add(key);
            if (value is HoconObject { Fields.Count: > 0 } inner)
            {
                Flatten(inner, path, settings, ref charactersLeft);
            }
            else
            {
                var text = (value as HoconScalar)?.Text ?? HoconWriter.Write(value);
                var isText = value is HoconScalar { Kind: not HoconScalarKind.Null };
                var rendered = HoconPath.Render(path);
                charactersLeft -= rendered.Length;
                if (charactersLeft < 0)
                {
                    throw new ConfigurationSyntaxException(value.Position, "the names of the groups around the settings are too long");
                }

                settings.Add(new SettingValue(rendered, rendered, text, isText ? null : value.KindName, OriginOf(value.Position))
                {
                    Items = value is HoconArray array && array.Items.All(item => item is HoconScalar { Kind: not HoconScalarKind.Null })
                        ? [.. array.Items.Select(item => ((HoconScalar)item).Text)]
                        : null,
                });
            }

            path.RemoveAt(path.Count - 1);
        }
    }

    private static ConfigurationOrigin OriginOf(SourcePosition position)
    {
        var isReference = string.Equals(position.File, BuiltInConfiguration.Reference.Name, StringComparison.Ordinal);
        return new ConfigurationOrigin(isReference ? OriginKind.Reference : OriginKind.Hocon, position.ToString());
    }
}
