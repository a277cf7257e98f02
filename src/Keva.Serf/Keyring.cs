namespace Keva.Serf;

/// <summary>
/// The keys that encrypt gossip. The first key, called the primary key, is used for encryption. Any key may be used for decryption. A
/// keyring is immutable. Without keys, gossip is in plain text.
/// </summary>
internal sealed class Keyring
{
    /// <summary>
    /// The maximum number of keys in a keyring. The number is limited because a node may have to try every key to decrypt a message.
    /// </summary>
    public const int MostKeys = 64;

    private readonly byte[][] keys;

    private Keyring(byte[][] keys)
    {
        this.keys = keys;
    }

    public static Keyring Empty { get; } = new([]);

    public bool IsEmpty => keys.Length == 0;

    /// <summary>All keys, the primary one first.</summary>
    public IReadOnlyList<byte[]> Keys => keys;

    public byte[] Primary => keys[0];

    /// <summary>Whether <paramref name="key"/> has a length that AES accepts.</summary>
    public static bool IsUsable(byte[] key) => key.Length is 16 or 24 or 32;

    /// <exception cref="ArgumentException">A key has a length that AES does not accept.</exception>
    public static Keyring Of(params IEnumerable<byte[]> keys)
    {
        var ring = Empty;
        foreach (var key in keys)
        {
            ring = ring.Add(key);
        }

        return ring;
    }

    public bool Contains(byte[] key) => IndexOf(key) >= 0;

    /// <summary>
    /// Returns a keyring that also contains <paramref name="key"/>. If the keyring was empty, the key becomes the primary one.
    /// </summary>
    /// <exception cref="ArgumentException">AES does not accept the length of the key, or the keyring is full.</exception>
    public Keyring Add(byte[] key)
    {
        if (!IsUsable(key))
        {
            throw new ArgumentException($"a key must have 16, 24 or 32 bytes; this one has {key.Length}");
        }

        if (Contains(key))
        {
            return this;
        }

        return keys.Length < MostKeys
            ? new Keyring([.. keys, (byte[])key.Clone()])
            : throw new ArgumentException($"the keyring already has {MostKeys} keys, which is the limit: remove old ones");
    }

    /// <exception cref="ArgumentException">The key is not in the ring.</exception>
    public Keyring WithPrimary(byte[] key) =>
        IndexOf(key) is var index and >= 0
            ? new Keyring([keys[index], .. keys[..index], .. keys[(index + 1)..]])
            : throw new ArgumentException("the key is not in the keyring");

    /// <exception cref="ArgumentException">The key is the primary one.</exception>
    public Keyring Remove(byte[] key)
    {
        var index = IndexOf(key);
        if (index == 0)
        {
            throw new ArgumentException("the primary key cannot be removed");
        }

        return index < 0 ? this : new Keyring([.. keys[..index], .. keys[(index + 1)..]]);
    }

    private int IndexOf(byte[] key) => Array.FindIndex(keys, known => known.AsSpan().SequenceEqual(key));
}
