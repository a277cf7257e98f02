using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Keva.Client;

/// <summary>
/// Reads and writes values as JSON. The methods with a <see cref="JsonTypeInfo{T}"/> work with source-generated serializers and native AOT.
/// The others use reflection and <see cref="JsonSerializerOptions.Web"/>.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in a required parameter, so no call is ambiguous.")]
public static class KevaJsonExtensions
{
    internal const string NeedsReflection = "This method uses reflection. Pass a JsonTypeInfo<T> from a JsonSerializerContext.";

    /// <summary>Reads a key, and deserializes its value. Returns null if the key does not exist.</summary>
    /// <exception cref="JsonException">The value is not JSON, or does not fit the type.</exception>
    public static async Task<KevaEntry<T>?> GetJsonAsync<T>(
        this IKevaClient client, string key, JsonTypeInfo<T> typeInfo, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(typeInfo);
        return (await client.GetAsync(key, cancellationToken).ConfigureAwait(false))?.ReadJson(typeInfo);
    }

    /// <inheritdoc cref="GetJsonAsync{T}(IKevaClient, string, JsonTypeInfo{T}, CancellationToken)"/>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static Task<KevaEntry<T>?> GetJsonAsync<T>(this IKevaClient client, string key, CancellationToken cancellationToken = default) =>
        client.GetJsonAsync(key, TypeInfoOf<T>(), cancellationToken);

    /// <summary>Serializes a value, and sets the key. Otherwise the same as <c>SetAsync</c>.</summary>
    /// <returns>The revision of the change.</returns>
    public static Task<long> SetJsonAsync<T>(
        this IKevaClient client,
        string key,
        T value,
        JsonTypeInfo<T> typeInfo,
        TimeSpan? ttl = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.SetAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, typeInfo), ttl, cancellationToken);
    }

    /// <inheritdoc cref="SetJsonAsync{T}(IKevaClient, string, T, JsonTypeInfo{T}, TimeSpan?, CancellationToken)"/>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static Task<long> SetJsonAsync<T>(
        this IKevaClient client, string key, T value, TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        client.SetJsonAsync(key, value, TypeInfoOf<T>(), ttl, cancellationToken);

    /// <summary>
    /// Serializes a value, and sets the key only if its revision is still <paramref name="ifRevision"/>. A revision of 0 means that the key
    /// must not exist.
    /// </summary>
    /// <returns>The revision of the change. If the key has a different revision, nothing is changed and the result is null.</returns>
    public static Task<long?> TrySetJsonAsync<T>(
        this IKevaClient client,
        string key,
        T value,
        JsonTypeInfo<T> typeInfo,
        long ifRevision,
        TimeSpan? ttl = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client.TrySetAsync(key, JsonSerializer.SerializeToUtf8Bytes(value, typeInfo), ifRevision, ttl, cancellationToken);
    }

    /// <inheritdoc cref="TrySetJsonAsync{T}(IKevaClient, string, T, JsonTypeInfo{T}, long, TimeSpan?, CancellationToken)"/>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static Task<long?> TrySetJsonAsync<T>(
        this IKevaClient client,
        string key,
        T value,
        long ifRevision,
        TimeSpan? ttl = null,
        CancellationToken cancellationToken = default) =>
        client.TrySetJsonAsync(key, value, TypeInfoOf<T>(), ifRevision, ttl, cancellationToken);

    /// <summary>Deserializes the value of an entry, for example from a list or a transaction.</summary>
    /// <exception cref="JsonException">The value is not JSON, or does not fit the type.</exception>
    public static KevaEntry<T> ReadJson<T>(this KevaEntry entry, JsonTypeInfo<T> typeInfo)
    {
        ArgumentNullException.ThrowIfNull(entry);

        // Some editors begin a file with a byte order mark, and 'keva kv set KEY - < FILE' stores it.
        var json = entry.Value.Span;
        json = json.StartsWith(Encoding.UTF8.Preamble) ? json[Encoding.UTF8.Preamble.Length..] : json;
        try
        {
            return new KevaEntry<T>(entry.Key, JsonSerializer.Deserialize(json, typeInfo), entry.Revision);
        }
        catch (JsonException error)
        {
            throw new JsonException(
                $"The value of '{entry.Key}' cannot be read as {typeof(T).Name}: {error.Message}",
                error.Path,
                error.LineNumber,
                error.BytePositionInLine,
                error);
        }
    }

    /// <inheritdoc cref="ReadJson{T}(KevaEntry, JsonTypeInfo{T})"/>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static KevaEntry<T> ReadJson<T>(this KevaEntry entry) => entry.ReadJson(TypeInfoOf<T>());

    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    internal static JsonTypeInfo<T> TypeInfoOf<T>() => (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));
}
