using System.Text;
using Keva.Client;

namespace Keva.Extensions.Configuration;

/// <summary>Converts the keys that begin with a prefix to settings.</summary>
internal sealed class SettingKeys(string prefix)
{
    /// <summary>
    /// Returns the settings by name. Names are case-insensitive. If several keys map to the same setting name, the key that comes last in
    /// byte order wins.
    /// </summary>
    /// <param name="warn">Receives a warning for each key that is ignored.</param>
    public Dictionary<string, string?> ToSettings(KevaSnapshot keys, Action<string> warn)
    {
        var keyOf = new Dictionary<string, string>(keys.Count, StringComparer.OrdinalIgnoreCase);
        foreach (var (key, _, _) in keys.Entries)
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

        return keyOf.ToDictionary(setting => setting.Key, setting => keys.Get(setting.Value)?.Text, StringComparer.OrdinalIgnoreCase);
    }
}
