using System.Globalization;
using System.Text;
using System.Text.Json.Serialization;

namespace Keva.Client;

/// <summary>The result of reading a key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value, byte for byte.</param>
/// <param name="Revision">The revision of the key's last change.</param>
public sealed record KevaEntry(string Key, ReadOnlyMemory<byte> Value, long Revision)
{
    /// <summary>The value, decoded as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>
    /// How long the key had left to live when it was read, rounded up to whole seconds. Null if the key does not expire, or if
    /// <see cref="IsTimeToLiveKnown"/> is false. A session's key ends with its session, and needs no time to live.
    /// </summary>
    /// <example>
    /// <code>
    /// if (await keva.GetAsync("login/42") is { TimeToLive: { } left })
    /// {
    ///     Console.WriteLine($"The login ends in {left}.");
    /// }
    /// </code>
    /// </example>
    [JsonIgnore]
    public TimeSpan? TimeToLive => Lifetime?.WholeSecondsLeft;

    /// <summary>
    /// Whether a <see cref="TimeToLive"/> of null means that the key has no time to live. That is so for the entries of reads and lists.
    /// It is not so for a mirror, and for a transaction with conditions or writes.
    /// </summary>
    [JsonIgnore]
    public bool IsTimeToLiveKnown => Lifetime is not null;

    /// <summary>Null unless the entry is a node's answer to a read.</summary>
    internal ReportedLifetime? Lifetime { get; init; }

    /// <summary>Compares the key, the value and the revision. The time to live does not count, because it changes with time.</summary>
    public bool Equals(KevaEntry? other) =>
        other is not null && Key == other.Key && Value.Equals(other.Value) && Revision == other.Revision;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Key, Value, Revision);

    /// <summary>Returns a string that is safe to log: it leaves out the value, which may be a secret.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Key} at revision {Revision}, {Value.Length} bytes");
}

/// <summary>The result of reading a key whose value is JSON.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Key">The key.</param>
/// <param name="Value">The deserialized value; null if the JSON is <c>null</c>.</param>
/// <param name="Revision">The revision of the key's last change.</param>
public sealed record KevaEntry<T>(string Key, T? Value, long Revision)
{
    /// <inheritdoc cref="KevaEntry.TimeToLive"/>
    [JsonIgnore]
    public TimeSpan? TimeToLive => Lifetime?.WholeSecondsLeft;

    /// <inheritdoc cref="KevaEntry.IsTimeToLiveKnown"/>
    [JsonIgnore]
    public bool IsTimeToLiveKnown => Lifetime is not null;

    /// <summary>Null unless the entry is a node's answer to a read.</summary>
    internal ReportedLifetime? Lifetime { get; init; }

    /// <inheritdoc cref="KevaEntry.Equals(KevaEntry)"/>
    public bool Equals(KevaEntry<T>? other) =>
        other is not null && Key == other.Key && EqualityComparer<T>.Default.Equals(Value, other.Value) && Revision == other.Revision;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Key, Value, Revision);

    /// <summary>Returns a string that is safe to log: it leaves out the value, which may be a secret.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Key} at revision {Revision}");
}
