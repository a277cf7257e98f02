using System.Text;
using System.Text.Unicode;
using Keva.Cli.Printing;
using Keva.Store;

namespace Keva.Cli.Commands.ImportExport;

/// <summary>A key to import, with its value and the other properties that the file gives for it.</summary>
/// <param name="Key">The key. If the key's bytes are not valid UTF-8, this is a readable description of the bytes.</param>
/// <param name="TimeToLive">The key's time to live, as text that includes a unit; null if the key does not expire.</param>
internal sealed record ImportedEntry(string Key, byte[] Value, string? TimeToLive)
{
    /// <summary>The exact key, if it is not UTF-8.</summary>
    public byte[]? Bytes { get; private init; }

    /// <summary>If the import is conditional: the revision that the key must have; 0 if the key must not exist.</summary>
    public long ExpectedRevision { get; init; }

    /// <summary>Whether the key is deleted instead of being set.</summary>
    public bool IsDeletion { get; init; }

    /// <summary>Why the key cannot be imported; null if it can.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the file has no value for the key. etcd omits empty values. With <c>--keys-only</c>, it omits all values.</summary>
    public bool LacksValue { get; init; }

    /// <summary>Whether the key has flags, which Consul stores for its clients.</summary>
    public bool HasFlags { get; init; }

    /// <summary>Whether the key's deadline has passed since the export.</summary>
    public bool HasExpired { get; init; }

    /// <summary>Whether the key is in a Consul namespace or partition.</summary>
    public bool HasNamespace { get; init; }

    public static ImportedEntry Create(ReadOnlySpan<byte> key, byte[] value, string? timeToLive) => Utf8.IsValid(key)
        ? new ImportedEntry(Encoding.UTF8.GetString(key), value, timeToLive)
        : new ImportedEntry(Terminal.TextOf(key), value, timeToLive)
        {
            Bytes = key.ToArray(),
            Problem = SystemKeys.Contains(key) ? "a key does not begin with the byte 0xFF" : null,
        };
}
