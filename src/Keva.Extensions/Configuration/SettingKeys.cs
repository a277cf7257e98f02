using System.Text;
using Keva.Client;

namespace Keva.Extensions.Configuration;

/// <summary>Converts the keys that begin with a prefix to settings.</summary>
/// <param name="parsesJson">See <see cref="KevaConfigurationSource.ParseJson"/>.</param>
internal sealed class SettingKeys(string prefix, bool parsesJson = false)
{
    /// <summary>Returns the settings by name. Names are case-insensitive. A key overrides the JSON of the keys above it.</summary>
    /// <param name="warn">Receives a warning for each key that is ignored, or whose JSON is invalid.</param>
    public Dictionary<string, string?> ToSettings(KevaSnapshot keys, Action<string> warn)
    {
        var settings = new Dictionary<string, string?>(keys.Count, StringComparer.OrdinalIgnoreCase);
        foreach (var (section, entry) in ByName(keys, warn).OrderBy(static named => named.Key.Length))
        {
            foreach (var (name, value) in SettingsOf(section, entry, warn).Where(static setting => setting.Name.Length > 0))
            {
                settings[name] = value;
            }
        }

        return settings;
    }

    /// <summary>If several keys have the same name, the key that comes last in byte order wins.</summary>
    private Dictionary<string, KevaEntry> ByName(KevaSnapshot keys, Action<string> warn)
    {
        var named = new Dictionary<string, KevaEntry>(keys.Count, StringComparer.OrdinalIgnoreCase);

        // Some programs, such as Consul, create empty keys for folders.
        foreach (var entry in keys.Entries.Where(static entry => !entry.Key.EndsWith('/')))
        {
            var name = entry.Key[prefix.Length..].TrimStart('/').Replace('/', ':');
            if (!named.TryAdd(name, entry))
            {
                var other = named[name];
                var isLater = Encoding.UTF8.GetBytes(entry.Key).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other.Key)) > 0;
                var (used, ignored) = isLater ? (entry, other) : (other, entry);
                warn($"The keys '{used.Key}' and '{ignored.Key}' are the same setting, {name}. The value of '{used.Key}' counts.");
                named[name] = used;
            }
        }

        return named;
    }

    private List<(string Name, string? Value)> SettingsOf(string name, KevaEntry entry, Action<string> warn)
    {
        var text = entry.Text;
        if (parsesJson && JsonSettings.LooksLikeSection(text))
        {
            if (JsonSettings.Parse(name, text) is { } section)
            {
                return section;
            }

            warn($"The value of '{entry.Key}' is not valid JSON, so it counts as plain text.");
        }

        return [(name, text)];
    }
}
