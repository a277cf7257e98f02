using System.Collections.Immutable;

namespace Keva.Extensions.Configuration;

internal readonly record struct Setting(string Name, string? Value);

/// <summary>
/// Settings by their case-insensitive names. The cost of a change or of a read hardly grows with the number of other settings. Any thread
/// may use this class.
/// </summary>
internal sealed class SettingTable
{
    private readonly Lock gate = new();
    private readonly ImmutableDictionary<string, string?>.Builder settings =
        ImmutableDictionary.CreateBuilder<string, string?>(StringComparer.OrdinalIgnoreCase);

    // For each section and a colon, or for the empty text: the section's children, and how many settings each child contains.
    private readonly Dictionary<string, Dictionary<string, int>> children = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the settings of this moment, without copying them. The result and the table change independently.</summary>
    public IDictionary<string, string?> Fork()
    {
        lock (gate)
        {
            return settings.ToImmutable().ToBuilder();
        }
    }

    /// <param name="section">Null for the root of the configuration.</param>
    public string[] ChildrenOf(string? section)
    {
        lock (gate)
        {
            return children.TryGetValue(section is null ? "" : $"{section}:", out var counts) ? [.. counts.Keys] : [];
        }
    }

    /// <summary>Makes all changes visible at once. Returns whether a setting has appeared, has vanished, or has another value.</summary>
    /// <param name="changes">The new setting for each name; null removes the setting.</param>
    public bool Apply(IReadOnlyDictionary<string, Setting?> changes)
    {
        var differs = false;
        lock (gate)
        {
            foreach (var (name, next) in changes)
            {
                Setting? former = settings.TryGetKey(name, out var spelling) ? new Setting(spelling, settings[name]) : null;
                differs |= former.HasValue != next.HasValue || former?.Value != next?.Value;
                if (former is { } old && old.Name != next?.Name)
                {
                    Remove(old.Name);
                }

                if (next is { } setting)
                {
                    Put(setting);
                }
            }
        }

        return differs;
    }

    private void Put(Setting setting)
    {
        if (!settings.ContainsKey(setting.Name))
        {
            CountInSections(setting.Name, 1);
        }

        settings[setting.Name] = setting.Value;
    }

    private void Remove(string name)
    {
        settings.Remove(name);
        CountInSections(name, -1);
    }

    private void CountInSections(string name, int difference)
    {
        foreach (var segment in name.AsSpan().Split(':'))
        {
            var section = name[..segment.Start];
            if (!children.TryGetValue(section, out var counts))
            {
                counts = new Dictionary<string, int>(StringComparer.Ordinal);
                children.Add(section, counts);
            }

            var child = name[segment];
            counts[child] = counts.GetValueOrDefault(child) + difference;
            if (counts[child] == 0)
            {
                counts.Remove(child);
            }

            if (counts.Count == 0)
            {
                children.Remove(section);
            }
        }
    }
}
