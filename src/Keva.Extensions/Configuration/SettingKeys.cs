using System.Text;
using Keva.Client;

namespace Keva.Extensions.Configuration;

/// <summary>
/// Converts the keys that begin with a prefix to settings, and converts only the changed keys again. Names are case-insensitive. A key
/// overrides the JSON of the keys above it. Only one thread at a time may use this class.
/// </summary>
/// <param name="parsesJson">See <see cref="KevaConfigurationSource.ParseJson"/>.</param>
internal sealed class SettingKeys(string prefix, bool parsesJson = false)
{
    // UTF-32 comes first, because its byte order mark begins like that of UTF-16.
    private static readonly Encoding[] Encodings = [Encoding.UTF32, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF8];

    private readonly Dictionary<string, Section> sections = new(StringComparer.OrdinalIgnoreCase);

    // The key of each section whose JSON is invalid.
    private readonly Dictionary<string, string> invalid = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Any thread may read the settings.</summary>
    public SettingTable Settings { get; } = new();

    public IReadOnlyCollection<string> KeysWithInvalidJson => invalid.Values;

    /// <summary>Returns whether the settings have changed.</summary>
    /// <param name="changes">The changes since the previous snapshot; null if they are unknown.</param>
    /// <param name="warn">Receives a warning if a key begins to be ignored, or if its JSON becomes invalid.</param>
    public bool Update(KevaSnapshot snapshot, IReadOnlyList<KevaChange>? changes, Action<string> warn)
    {
        var keys = changes?.Select(static change => change.Key)
            ?? snapshot.Entries.Select(static entry => entry.Key).Concat(sections.Values.SelectMany(static section => section.Keys));

        // Some programs, such as Consul, create empty keys for folders.
        var byName = keys.Where(static key => !key.EndsWith('/')).ToLookup(NameOf, StringComparer.OrdinalIgnoreCase);
        var affected = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var changedKeys in byName)
        {
            var name = changedKeys.Key;
            var former = sections.GetValueOrDefault(name);
            var next = Read(snapshot, [.. changedKeys.Union(former?.Keys ?? [], StringComparer.Ordinal)], former, warn);
            Replace(name, next);
            affected.UnionWith(former?.SettingNames ?? []);
            affected.UnionWith(next?.SettingNames ?? []);
            affected.UnionWith(InheritedBy(name));
        }

        affected.Remove("");
        return Settings.Apply(affected.ToDictionary(static name => name, Resolve, StringComparer.OrdinalIgnoreCase));
    }

    private static int CompareBytes(string one, string other) =>
        Encoding.UTF8.GetBytes(one).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other));

    /// <summary>A value is UTF-8, unless it begins with a byte order mark, as files from Windows often do.</summary>
    private static string Decode(ReadOnlySpan<byte> value)
    {
        foreach (var encoding in Encodings)
        {
            if (value.StartsWith(encoding.Preamble))
            {
                return encoding.GetString(value[encoding.Preamble.Length..]);
            }
        }

        return Encoding.UTF8.GetString(value);
    }

    private static Section WithJson(Section section, Section? former, Action<string> warn)
    {
        var lastValid = former?.Json;
        if (JsonSettings.LooksLikeSection(section.Text))
        {
            if (JsonSettings.Parse(section.Name, section.Text) is { } json)
            {
                return section with { Json = json };
            }
        }
        else if (lastValid is null || !JsonSettings.MayBeDamagedSection(section.Text))
        {
            return section;
        }

        if (former is not { IsInvalid: true })
        {
            var result = lastValid is null ? "lacks the" : "keeps the last valid";
            warn($"The value of '{section.Keys[^1]}' is not valid JSON, so the application {result} settings of this key.");
        }

        return section with { Json = lastValid, IsInvalid = true };
    }

    private string NameOf(string key) => key[prefix.Length..].TrimStart('/').Replace('/', ':');

    /// <summary>Returns null if the snapshot has none of the keys. Of several keys, the key that comes last in byte order wins.</summary>
    /// <param name="keys">Keys that have the same name.</param>
    private Section? Read(KevaSnapshot snapshot, List<string> keys, Section? former, Action<string> warn)
    {
        keys.RemoveAll(key => snapshot.Get(key) is null);
        if (keys.Count == 0)
        {
            return null;
        }

        keys.Sort(CompareBytes);
        var used = keys[^1];
        var name = NameOf(used);
        if (former is null || !keys.SequenceEqual(former.Keys, StringComparer.Ordinal))
        {
            foreach (var ignored in keys[..^1])
            {
                warn($"The keys '{used}' and '{ignored}' are the same setting, {name}. The value of '{used}' counts.");
            }
        }

        var section = new Section(name, keys, Decode(snapshot.Get(used)!.Value.Span));
        return parsesJson ? WithJson(section, former, warn) : section;
    }

    private void Replace(string name, Section? section)
    {
        invalid.Remove(name);
        if (section is null)
        {
            sections.Remove(name);
            return;
        }

        sections[name] = section;
        if (section.IsInvalid)
        {
            invalid.Add(name, section.Keys[^1]);
        }
    }

    /// <summary>Returns the sections with this name or above it, the highest first.</summary>
    private List<Section> PathTo(string name)
    {
        var bySpan = sections.GetAlternateLookup<ReadOnlySpan<char>>();
        List<Section> path = sections.TryGetValue("", out var root) ? [root] : [];
        foreach (var segment in name.AsSpan().Split(':'))
        {
            if (bySpan.TryGetValue(name.AsSpan()[..segment.End], out var section))
            {
                path.Add(section);
            }
        }

        return path;
    }

    /// <summary>Returns the settings at or below this name that the JSON of higher keys gives.</summary>
    private IEnumerable<string> InheritedBy(string name) => PathTo(name)
        .Where(section => section.Name.Length < name.Length)
        .SelectMany(static section => section.SettingNames)
        .Where(setting => setting.StartsWith(name, StringComparison.OrdinalIgnoreCase) && setting.AsSpan(name.Length) is [] or [':', ..]);

    /// <summary>Of the sections that have this setting, the highest section spells its name, and the deepest gives its value.</summary>
    private Setting? Resolve(string name)
    {
        Setting? resolved = null;
        foreach (var section in PathTo(name))
        {
            if (section.Find(name) is { } setting)
            {
                resolved = new Setting(resolved?.Name ?? setting.Name, setting.Value);
            }
            else if (section.Hides(name))
            {
                resolved = null;
            }
        }

        return resolved;
    }

    /// <summary>The keys that have one name, and their settings.</summary>
    /// <param name="Keys">In byte order.</param>
    /// <param name="Text">The value of the last key.</param>
    private sealed record Section(string Name, List<string> Keys, string Text)
    {
        /// <summary>The settings of the last valid JSON; null if the text itself is the only setting.</summary>
        public Dictionary<string, Setting>? Json { get; init; }

        public bool IsInvalid { get; init; }

        public IEnumerable<string> SettingNames => Json is null ? [Name] : Json.Keys;

        /// <summary>
        /// Plain text replaces a whole section of a higher key, and a section replaces a plain value. Two sections merge instead.
        /// </summary>
        /// <param name="name">A setting at or below this section, which this section does not have.</param>
        public bool Hides(string name) => Json is null ? !IsInvalid : name.Length == Name.Length;

        public Setting? Find(string name)
        {
            if (Json is null)
            {
                return name.Length == Name.Length ? new Setting(Name, Text) : null;
            }

            return Json.TryGetValue(name, out var setting) ? setting : null;
        }
    }
}
