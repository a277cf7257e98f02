using System.Text;

namespace Keva.Extensions.Caching;

/// <summary>
/// Creates the keys of cache entries. An entry may have any string as its name, but not every string is a valid Keva key.
/// </summary>
internal sealed class CacheKeys(string prefix)
{
    /// <summary>The prefix must leave room in the key for the hash of a name.</summary>
    public const int MaxPrefixBytes = MaxKeyBytes - 128;

    private const int MaxKeyBytes = 4096;

    private readonly int maxNameBytes = MaxKeyBytes - Encoding.UTF8.GetByteCount(prefix);

    public string KeyOf(string name) => prefix + SafeName.Of(name, maxNameBytes);

    /// <summary>The second key of a <see cref="SplitEntry"/>. It begins like a hashed name, so no entry can have it.</summary>
    public string TailOf(string key) => prefix + SafeName.Of(key, maxBytes: 0) + "+";
}
