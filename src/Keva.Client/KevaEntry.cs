using System.Globalization;
using System.Text;

namespace Keva.Client;

/// <summary>The result of reading a key.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value, byte for byte.</param>
/// <param name="Revision">The revision of the key's last change.</param>
public sealed record KevaEntry(string Key, ReadOnlyMemory<byte> Value, long Revision)
{
    /// <summary>The value, decoded as UTF-8.</summary>
    public string Text => Encoding.UTF8.GetString(Value.Span);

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
    /// <summary>Returns a string that is safe to log: it leaves out the value, which may be a secret.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Key} at revision {Revision}");
}
