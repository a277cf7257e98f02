using System.Text;
using Keva.Client;

namespace Keva.Extensions.Configuration;

/// <summary>A local copy of the keys that begin with a prefix. This class converts these keys to settings.</summary>
internal sealed class SettingKeys(string prefix)
{
    private readonly Dictionary<string, (string Text, long Revision)> keys = new(StringComparer.Ordinal);

    /// <summary>Removes all keys from this copy. Call this before listing the keys again.</summary>
    public void Clear() => keys.Clear();

    public void Add(KevaKey key) => keys[key.Key] = (Encoding.UTF8.GetString(key.Value.Span), key.Revision);

    /// <summary>
    /// Applies a change that the watch has reported, unless this copy already has the key at the same or a newer revision. That can happen
    /// because the keys are first listed page by page, and the watch begins at the revision of the first page. A later page may already
    /// include the change.
    /// </summary>
    public void Apply(KevaChange change)
    {
        if (keys.TryGetValue(change.Key, out var known) && known.Revision >= change.Revision)
        {
            return;
        }

        if (change.Kind == KevaChangeKind.Set)
        {
            keys[change.Key] = (change.Text, change.Revision);
        }
        else
        {
            keys.Remove(change.Key);
        }
    }

    /// <summary>
    /// Returns the settings by name. Names are case-insensitive. If several keys map to the same setting name, the key that comes last in
    /// byte order wins.
    /// </summary>
    /// <param name="warn">Receives a warning for each key that is ignored.</param>
    public Dictionary<string, string?> ToSettings(Action<string> warn)
    {
        var keyOf = new Dictionary<string, string>(keys.Count, StringComparer.OrdinalIgnoreCase);
        foreach (var key in keys.Keys)
        {
            // Some programs, such as Consul, create empty keys for folders.
            if (key.Length == prefix.Length || key.EndsWith('/'))
            {
                continue;
            }

            var name = key[prefix.Length..].TrimStart('/').Replace('/', ':');
            if (keyOf.TryGetValue(name, out var other))
            {
                var isLater = Encoding.UTF8.GetBytes(key).AsSpan().SequenceCompareTo(Encoding.UTF8.GetBytes(other)) > 0;
                var (used, ignored) = isLater ? (key, other) : (other, key);
                warn($"The keys '{used}' and '{ignored}' are the same setting, {name}. The value of '{used}' counts.");
                keyOf[name] = used;
            }
            else
            {
                keyOf.Add(name, key);
            }
        }

        return keyOf.ToDictionary(setting => setting.Key, string? (setting) => keys[setting.Value].Text, StringComparer.OrdinalIgnoreCase);
    }
}
