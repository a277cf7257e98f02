using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Keva.Client.Json;

/// <summary>Reads and writes the JSON messages between client and nodes, without reflection.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault)]
[JsonSerializable(typeof(RevisionMessage))]
[JsonSerializable(typeof(DeletedMessage))]
[JsonSerializable(typeof(KeyMessage))]
[JsonSerializable(typeof(PageMessage))]
[JsonSerializable(typeof(TransactionMessage))]
[JsonSerializable(typeof(TransactedMessage))]
[JsonSerializable(typeof(NewSessionMessage))]
[JsonSerializable(typeof(SessionMessage))]
[JsonSerializable(typeof(LockMessage))]
[JsonSerializable(typeof(FenceMessage))]
internal sealed partial class KevaJson : JsonSerializerContext
{
    // Request bodies are not HTML, so text needs no HTML escapes.
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>For the batches of reads and writes, whose JSON is written by hand.</summary>
    public static JsonWriterOptions BatchOptions { get; } = WriterOptions with { SkipValidation = true };

    public static byte[] Write<T>(T message, JsonTypeInfo<T> type)
    {
        using var stream = new MemoryStream();
        using (var writer = new Utf8JsonWriter(stream, WriterOptions))
        {
            JsonSerializer.Serialize(writer, message, type);
        }

        return stream.ToArray();
    }

    /// <exception cref="KevaException">The JSON does not have the form that a node writes.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw NotReadable(null);
        }
        catch (JsonException exception)
        {
            throw NotReadable(exception);
        }
    }

    public static KevaException NotReadable(Exception? exception) =>
        new(KevaException.NoAnswer, "The node's answer cannot be read. A proxy may have changed it.", exception);
}
